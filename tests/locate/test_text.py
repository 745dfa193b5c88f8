"""Java reads and quotes text as ``bridge/text.py`` and ``bridge/quoting.py`` do."""

import pytest

from bridge import quoting, text
from support.ci_logs import COMMANDS, plain_id
from support.jvm.probe import IO_EXCEPTION

WORDS = 'p\u00e4ss "1"\r\n'
MARKED = f"\ufeff{WORDS}"


@pytest.mark.parametrize("data", [WORDS.encode(), *(MARKED.encode(each) for each in ("utf-8", "utf-16le", "utf-16be"))])
def test_file_is_decoded_alike(shared_probe, data):
    assert shared_probe("decode", data.hex()) == text.decode_text(data) == WORDS


@pytest.mark.parametrize(
    "data",
    [
        *(each.encode(name) for each in (WORDS, MARKED) for name in ("utf-32le", "utf-32be")),
        *(WORDS.encode(name) for name in ("cp1252", "utf-16le", "utf-16be")),
        b"\xff\xfea",
        b"\xef\xbb\xbf\xff",
        b"0\x82\x01\xff",
    ],
)
def test_invalid_text_is_refused_alike(shared_probe, data):
    with pytest.raises(ValueError, match="save it as UTF-8") as refused:
        text.decode_text(data)
    assert shared_probe.refuses("decode", data.hex(), kind=IO_EXCEPTION) == str(refused.value)


@pytest.mark.parametrize("typed", ["", "aGVsbG8=", "aGVs\nbG8=\n", " aGVs\r\n bG8= ", "aGVs\u00a0bG8="])
def test_base64_is_decoded_alike(shared_probe, typed):
    assert shared_probe("base64", typed) == text.base64_bytes(typed).hex()


@pytest.mark.parametrize("typed", ["aGVsbG8", "a-Vs", "aGVsbG8=!", "aGVsbG8=aGVs"])
def test_invalid_base64_is_refused_alike(shared_probe, typed):
    with pytest.raises(ValueError, match="not Base64"):
        text.base64_bytes(typed)
    shared_probe.refuses("base64", typed, kind="java.lang.IllegalArgumentException")


@pytest.mark.parametrize("value", ["", "a", " a \r\n", "a\n\n", "\n", "a\nb", "\ufeffa\r\n", "\ufeff"])
def test_byte_order_mark_and_line_break_are_stripped_alike(shared_probe, value):
    assert shared_probe("clean", value) == text.strip_bom_and_newline(value)


CONTROLS = "x'; touch pwned\r\nWARN \\forged\x1b[31m\t\0\x9b\u00a0\u202e\u2028\ue000\U000e0001\U0001f511"


@pytest.mark.parametrize(
    "value", ["", "signer", "a b", "it's \\ $(id)", "p\u00e4ss", CONTROLS, *COMMANDS], ids=plain_id
)
def test_value_is_quoted_alike(shared_probe, value):
    assert shared_probe("printable", value) == quoting.printable(value)
    assert shared_probe("forShell", value) == quoting.for_shell(value)
