"""Text as Java reads it, against ``bridge/text.py``, whose rules it must share."""

import pytest

from bridge import text
from locate.conftest import IO_EXCEPTION

WORDS = 'p\u00e4ss "1"\r\n'


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_a_file_is_the_same_text_in_java_and_python(shared_probe, encoding):
    data = WORDS.encode(encoding)
    assert shared_probe("decoded", data.hex()) == text.decode_text(data) == WORDS


@pytest.mark.parametrize("data", [WORDS.encode("cp1252"), b"\xef\xbb\xbf\xff", b"0\x82\x01\xff"])
def test_what_is_no_text_is_refused_with_the_same_words(shared_probe, data):
    with pytest.raises(ValueError, match="save it as UTF-8") as refused:
        text.decode_text(data)
    assert shared_probe.refuses("decoded", data.hex(), kind=IO_EXCEPTION) == str(refused.value)


@pytest.mark.parametrize("typed", ["", "aGVsbG8=", "aGVs\nbG8=\n", " aGVs\r\n bG8= ", "aGVs\u00a0bG8="])
def test_base64_has_the_same_bytes(shared_probe, typed):
    assert shared_probe("base64", typed) == text.base64_bytes(typed).hex()


@pytest.mark.parametrize("typed", ["aGVsbG8", "a-Vs", "aGVsbG8=!", "aGVsbG8=aGVs"])
def test_what_is_no_base64_is_refused_by_both(shared_probe, typed):
    with pytest.raises(ValueError, match="not Base64"):
        text.base64_bytes(typed)
    shared_probe.refuses("base64", typed, kind="java.lang.IllegalArgumentException")


@pytest.mark.parametrize("value", ["", "a", " a \r\n", "a\n\n", "\n", "a\nb", "\ufeffa\r\n", "\ufeff"])
def test_a_value_is_what_was_typed(shared_probe, value):
    assert shared_probe("asTyped", value) == text.strip_bom_and_newline(value)
