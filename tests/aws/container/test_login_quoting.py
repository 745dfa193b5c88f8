"""Whatever a password holds, the output of ``hsmbridge aws login`` gives it back as text, or is refused."""

import json
import re
import subprocess
import sys

import pytest

from bridge.cli.commands.aws.login import FORMATS, Login
from bridge.engine import ReturnCode
from support.engine.samples import refused
from support.needs import needs

IN_ONE_LINE = [
    'it\'s "quoted"',
    "$(touch ran) `touch ran` ${HOME} %PATH%",
    "'; touch ran; '",
    "back\\slash\\n\\",
    " spaces at both ends ",
    "# ~ ! * & | < > ;",
    "\u2018\u2019; touch ran; \u201a\u201b\u201c",
    "gr\xfc\xdfe \u5bc6\u7801 \U0001f511",
]
WITH_CONTROL_CHARACTERS = ["two\nlines", "a\rreturn", "a\ttab", "an\x1b[2Jescape", "next\x85line", "x\nEND\ntouch ran"]

PRINT = "import json, os; print(json.dumps(os.environ['HSM_PASSWORD']))"


def printed(form: str, password: str) -> list[str]:
    login = Login({"HSM_PASSWORD": password}, "localhost", None, "", None)
    return list(FORMATS[form](login))


@pytest.mark.parametrize("shell", ["sh", "bash", pytest.param("dash", marks=needs("dash"))])
@pytest.mark.parametrize("password", IN_ONE_LINE + WITH_CONTROL_CHARACTERS)
def test_shell_gets_the_password(shell, password, tmp_path):
    login = "\n".join(printed("sh", password))
    command = [shell, "-euc", 'eval "$1"; exec "$2" -X utf8 -c "$3"', shell, login, sys.executable, PRINT]

    output = subprocess.check_output(command, cwd=tmp_path)

    assert json.loads(output) == password
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("password", IN_ONE_LINE + WITH_CONTROL_CHARACTERS)
def test_powershell_gets_only_literals_in_ascii(password):
    """A pipe's other characters depend on the code page, and may become quotes (about_Quoting_Rules)."""
    literal = r"'(?:[ -&(-~]|'')*'|\[char\]0x[0-9a-f]{4}"
    expression = printed("powershell", password)[-1].removeprefix("$env:HSM_PASSWORD = ")
    parts = re.findall(literal, expression)
    assert " + ".join(parts) == expression

    units = "".join(part[1:-1].replace("''", "'") if part[0] == "'" else chr(int(part[-4:], 16)) for part in parts)
    assert units.encode("utf-16", "surrogatepass").decode("utf-16") == password


@pytest.mark.parametrize("password", IN_ONE_LINE)
def test_env_file_has_the_password_as_it_is(password):
    assert printed("env", password) == [f"HSM_PASSWORD={password}"]


@pytest.mark.parametrize("password", WITH_CONTROL_CHARACTERS)
def test_env_file_refuses_what_a_line_cannot_hold(password):
    with refused(ReturnCode.ARGUMENTS_BAD, "HSM_PASSWORD has a line break", "--format sh"):
        printed("env", password)


def test_env_file_warns_of_what_compose_would_replace(caplog):
    printed("env", "plain-secret_1")
    assert caplog.text == ""

    printed("env", "pa$$word")
    assert "`format: raw`" in caplog.text
    assert "pa$$word" not in caplog.text


def test_zero_byte_is_refused():
    with refused(ReturnCode.ARGUMENTS_BAD, "a zero byte"):
        printed("sh", "pass\0word")
