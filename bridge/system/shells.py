"""The syntax of the commands that hsmbridge prints for its user: a POSIX shell's, or on Windows PowerShell's."""

from __future__ import annotations

import re
import shlex
import sys
from collections.abc import Iterable
from pathlib import Path

from bridge.system.ci_logs import has_ci_command


class Shell:
    """Any POSIX shell."""

    prompt = "$"
    continuation = "\\"
    failure = "false"  # not `exit`, which would close the user's terminal
    random_password = '"$(openssl rand -hex 12)"'  # noqa: S105 - an expression that makes one

    def quote(self, text: str) -> str:
        """Return a text as one argument, on one printable line."""
        if _is_safe_to_print(text):
            return shlex.quote(text)
        written = "".join(map(_escape_byte_by_byte, text))
        return f"$'{written}'"

    def command(self, words: Iterable[str]) -> str:
        """Return the line that runs a program."""
        return " ".join(map(self.quote, words))

    def continued(self, command: str) -> str:
        """Return a command whose lines end in backslashes, with this shell's mark for a continued line."""
        return command.replace("\\\n", f"{self.continuation}\n")

    def assignment(self, name: str, expression: str) -> str:
        """Return the line that sets a variable of the environment to an expression of this shell."""
        return f"export {name}={expression}"

    def set_variable(self, name: str, value: str) -> str:
        """Return the line that sets a variable, for people to read."""
        return self.assignment(name, self.quote(value))

    def export(self, name: str, value: str) -> str:
        """Return the line that sets a variable, for a script or a pipe."""
        # Only single quotes mean the same in every POSIX shell: dash has no $'…'.
        return self.assignment(name, shlex.quote(value))

    def export_default(self, name: str, value: str) -> str:
        """Return a script's line that sets a variable unless it has a value."""
        return f'[ -n "${{{name}-}}" ] || {self.export(name, value)}'

    def unset_variables(self, *names: str) -> str:
        """Return the line that removes variables."""
        return f"unset {' '.join(names)}"

    def add_to_path(self, program: Path) -> str:
        """Return a script's line that puts a program's folder first on the ``PATH``, unless the shell finds it."""
        return f'command -v {program.stem} >/dev/null || export PATH={shlex.quote(str(program.parent))}:"$PATH"'

    def script(self, file: Path) -> Path:
        """Return the path of this shell's version of a script."""
        return file.with_suffix(".sh")

    def read_script(self, file: Path) -> str:
        """Return the line that runs this shell's version of a script in the shell itself."""
        return f". {self.quote(str(self.script(file)))}"


class PowerShell(Shell):
    """Windows PowerShell 5.1, and PowerShell 7. Its manual has the rules in about_Quoting_Rules."""

    prompt = "PS>"
    continuation = "`"
    failure = "throw 'hsmbridge has failed.'"
    random_password = "(New-Guid).ToString('N')"  # noqa: S105 - likewise

    def quote(self, text: str) -> str:
        """Return a plain word or path as it is, and anything else as a string."""
        if re.fullmatch(r"(?:--)?[\w.\\/][\w.\\/:=+-]*", text, re.ASCII):
            return text
        return self._string(text)

    def command(self, words: Iterable[str]) -> str:
        """Return the line, with the call operator if the program's name is a string."""
        line = super().command(words)
        if line.startswith(("'", "(")):
            return f"& {line}"
        return line

    def assignment(self, name: str, expression: str) -> str:
        """Return an assignment in the drive ``env:``."""
        return f"$env:{name} = {expression}"

    def set_variable(self, name: str, value: str) -> str:
        """Return the line with a string: a bare word would be a command."""
        return self.assignment(name, self._string(value))

    def export(self, name: str, value: str) -> str:
        """Return the line in ASCII, which every code page reads alike."""
        return self.assignment(name, _in_ascii(value))

    def export_default(self, name: str, value: str) -> str:
        """Return the line in ASCII."""
        return f"if (-not $env:{name}) {{ {self.export(name, value)} }}"

    def unset_variables(self, *names: str) -> str:
        """Return assignments of ``$null``, which do not fail for a variable that is not set."""
        return "; ".join(self.assignment(name, "$null") for name in names)

    def add_to_path(self, program: Path) -> str:
        """Return the line in ASCII."""
        first = self.assignment("PATH", f"{_in_ascii(str(program.parent))} + [IO.Path]::PathSeparator + $env:PATH")
        return f"if (-not (Get-Command {program.stem} -ErrorAction Ignore)) {{ {first} }}"

    def script(self, file: Path) -> Path:
        """Return the path with the suffix ``.ps1``."""
        return file.with_suffix(".ps1")

    def read_script(self, file: Path) -> str:
        """Return a line that works although a new Windows refuses to run script files (about_Execution_Policies)."""
        return f"Get-Content -LiteralPath {self.quote(str(self.script(file)))} | Invoke-Expression"

    def _string(self, text: str) -> str:
        if not _is_safe_to_print(text):
            return f"({_in_ascii(text)})"
        doubled = re.sub("['\u2018-\u201b]", r"\g<0>\g<0>", text)  # typographic quotes end a string too
        return f"'{doubled}'"


def _is_safe_to_print(text: str) -> bool:
    return text.isprintable() and not has_ci_command(text)


def _escape_byte_by_byte(char: str) -> str:
    if char.isprintable() and char not in "'\\#:":
        return char
    return "".join(f"\\x{byte:02x}" for byte in char.encode("utf-8", "surrogateescape"))


def _in_ascii(text: str) -> str:
    """Return an expression of PowerShell in printable ASCII, without commands for CI.

    PowerShell decodes a pipe or a file with a code page, which can turn UTF-8 into typographic quotes.
    """

    def code_units(others: re.Match[str]) -> str:
        units = others[0].encode("utf-16-be", "surrogatepass").hex(" ", 2).split()
        return "'" + "".join(f" + [char]0x{unit}" for unit in units) + " + '"

    return "'" + re.sub("[^ -~]+|#(?=#)|:(?=:[A-Za-z])", code_units, text.replace("'", "''")) + "'"


POSIX = Shell()
POWERSHELL = PowerShell()

SHELL: Shell = POWERSHELL if sys.platform == "win32" else POSIX
"""The shell that the users of this system have."""
