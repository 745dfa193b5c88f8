import io
import json
import os
import subprocess
from pathlib import Path

import pytest

from bridge import text
from support.encodings import UNREAD_UNICODE, in_unread_unicode

WORDS = 'p\u00e4ss "1"\r\n'


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_text_is_read_as_editors_and_shells_save_it(encoding):
    assert text.decode_text(WORDS.encode(encoding)) == WORDS


@in_unread_unicode
def test_other_forms_of_unicode_are_refused_with_their_remedy(encoding):
    with pytest.raises(text.WrongEncoding, match=UNREAD_UNICODE):
        text.decode_text(WORDS.encode(encoding))


@in_unread_unicode
def test_no_line_of_a_pipe_in_another_encoding_passes(encoding):
    first, second, *_ = text.lines(io.BytesIO("a\nb\n".encode(encoding)))

    for line in (first, second):
        with pytest.raises(text.WrongEncoding):
            text.require_decoded(line)


def test_an_empty_file_is_an_empty_text():
    assert text.decode_text(b"") == ""


def test_a_code_page_is_refused_with_its_remedy():
    with pytest.raises(ValueError, match=r"0xe4 at 1.*save it as UTF-8"):
        text.decode_text(WORDS.encode("cp1252"))


@pytest.mark.parametrize("end", ["", "\n", "\r\n", "\r"])
@pytest.mark.parametrize("begin", ["", "\ufeff"])
def test_byte_order_mark_and_line_break_are_stripped(begin, end):
    assert text.strip_bom_and_newline(f"{begin} a b {end}") == " a b "


@pytest.mark.parametrize("typed", ["aGVsbG8=", "aGVs\nbG8=\n", " aGVs\r\n bG8= "])
def test_base64_may_have_line_breaks(typed):
    assert text.base64_bytes(typed) == b"hello"


@pytest.mark.parametrize("typed", ["aGVsbG8", "a-Vs", "aGVsbG8=!"])
def test_invalid_base64_is_refused(typed):
    with pytest.raises(ValueError, match="not Base64"):
        text.base64_bytes(typed)


@pytest.mark.parametrize("typed", ["0a1BfF", "0x0a1bff", "0X0A1BFF", "0A:1B:FF", " 0a 1b ff\n"])
def test_hexadecimal_is_read_as_tools_print_it(typed):
    assert text.hex_bytes(typed) == b"\x0a\x1b\xff"


@pytest.mark.parametrize("typed", ["0x1", "0g", "0x0x01"])
def test_invalid_hexadecimal_is_refused(typed):
    with pytest.raises(ValueError, match="not hexadecimal"):
        text.hex_bytes(typed)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_pipe_is_read_line_by_line(encoding):
    stream = io.BytesIO("p\u00e4\n\n\u010a b\nlast".encode(encoding))
    assert list(text.lines(stream)) == ["p\u00e4", "", "\u010a b", "last"]


def test_a_line_of_a_pipe_does_not_wait_for_the_next():
    reading, writing = os.pipe()
    with open(reading, "rb") as pipe, open(writing, "wb", buffering=0) as other:
        other.write(b"first\n")
        assert next(text.lines(pipe)) == "first"


def test_binary_or_long_line_does_not_affect_the_others():
    _, odd, long, last = text.lines(io.BytesIO(b"a\n\xe4\n" + b"x" * (text.MAX_TEXT_BYTES + 5_000_000) + b"\nlast"))
    assert odd == "\ufffd"
    assert last == "last"
    assert text.MAX_TEXT_BYTES < len(long) < text.MAX_TEXT_BYTES + 5_000_000


@pytest.mark.parametrize(
    ("line", "words"),
    [
        (r"""a 'b "c' "d 'e" f\ g""", ["a", 'b "c', "d 'e", "f g"]),
        (r""" "\"\\\n" '' x'y'"z" """, [r'"\\n', "", "xyz"]),
        ("a#b # c 'd", ["a#b"]),
        ("# a", []),
    ],
)
def test_a_line_is_split_as_a_shell_does(line, words):
    assert text.words(line) == words


@pytest.mark.parametrize("line", ["a 'b", 'a "b', '"a\\"', "a\\"])
def test_unfinished_line_is_refused(line):
    with pytest.raises(ValueError, match=r"missing|backslash"):
        text.words(line)


def test_a_file_is_refused_by_its_size_before_it_is_read(tmp_path):
    large = tmp_path / "large"
    large.touch()
    os.truncate(large, text.MAX_TEXT_BYTES + 1)
    assert len(text.file_bytes(large, text.MAX_FILE_BYTES)) == text.MAX_TEXT_BYTES + 1
    os.truncate(large, 2**40)
    with pytest.raises(OSError, match="larger than 4 MiB"):
        text.file_bytes(large)


def test_pipes_and_devices_are_read_or_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(text, "_PIPE_SECONDS", 0.1)
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with subprocess.Popen(["sh", "-c", "sleep 0.1; echo a; sleep 0.1; echo b"], stdout=subprocess.PIPE) as running:
        assert text.file_bytes(Path(f"/dev/fd/{running.stdout.fileno()}")) == b"a\nb\n"
    assert text.file_bytes(Path("/dev/null")) == b""
    for path, why in (
        (pipe, "no program writes"),
        (Path("/dev/zero"), "larger than"),
        (tmp_path, "directory"),
        (Path("a\0b"), "no file has such a name"),
    ):
        with pytest.raises(OSError, match=why):
            text.file_bytes(path)


def test_json_is_read_in_utf_16_and_with_line_breaks_in_strings():
    assert text.json_value('{"\u00e4": "a\r\nb"}'.encode("utf-16")) == {"\u00e4": "a\r\nb"}


def test_brackets_in_strings_of_json_do_not_count():
    saved = json.dumps(["[" * 1000, '\\"[{' * 1000])
    assert text.json_value(saved.encode()) == json.loads(saved)


@pytest.mark.parametrize(
    ("saved", "why"),
    [
        (b"[NaN]", "invalid or too long: NaN"),
        (b"1e999", "invalid or too long"),
        (b"1" * 5000, "invalid or too long"),
        (b'{\n"a" 1}', "line 2"),
        (b"\xff", "0xff"),
        (b"[" * 100_000, "nested more than 100"),
        (b"\n", "empty"),
    ],
)
def test_invalid_json_is_refused_with_the_reason(saved, why):
    with pytest.raises(ValueError, match=why):
        text.json_value(saved)


def test_a_setting_may_end_in_a_line_break(monkeypatch):
    monkeypatch.setenv("HOME", "/home/me")
    monkeypatch.setenv("SET", "~/a\r\n")
    assert text.setting("SET") == "~/a"
    assert text.path_setting("SET") == Path("/home/me/a")
    monkeypatch.setenv("SET", "\n")
    assert text.setting("SET") == ""
    assert text.path_setting("SET") is None
    assert text.setting("ABSENT") == ""


@pytest.mark.parametrize(
    ("typed", "path"),
    [("~/a", "/home/me/a"), ("~", "/home/me"), ("a/~", "/work/a/~"), ("~me/a", "/work/~me/a"), ("/a", "/a")],
)
def test_a_path_is_absolute_and_may_begin_with_a_tilde(monkeypatch, typed, path):
    monkeypatch.setenv("HOME", "/home/me")
    monkeypatch.setattr("os.getcwd", lambda: "/work")
    assert text.absolute_path(typed) == Path(path)
