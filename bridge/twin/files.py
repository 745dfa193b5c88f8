"""Read the files and folders of a twin."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.importing.recognition import is_key_file
from bridge.jars import is_file, is_folder, paths_in
from bridge.quoting import message_line
from bridge.text import MAX_FILE_BYTES, WrongEncoding, decode_text, file_bytes
from bridge.twin.differences import Differences
from bridge.twin.limit import NameCounter
from bridge.twin.nodes import Place
from bridge.twin.outputs import Collector, Outputs
from bridge.twin.transcripts import read_transcript, without_controls

_EXPECTED = (
    "a twin takes the JSON of `cloudhsm-cli user list`, `key list --verbose`, `aws cloudhsmv2 describe-clusters`, "
    "`aws kms describe-key` and `list-aliases`, the probe's result, and the key files of `hsmbridge import`"
)
_IF_OTHER = "Leave the file out if it is for something else"

_DOCUMENT = re.compile(
    r"readme.*|(?:notes?|changelog|licen[cs]e|makefile)(?:\.txt)?"
    r"|.*\.(?:md|markdown|rst|adoc|org|html|pdf|sh|ps1|bat|py)",
    re.IGNORECASE,
)
"""Names of texts and scripts about the outputs. They may have examples of outputs, which must not be read."""

_LIKE_JSON = re.compile(rb'[{,]\s*"[A-Za-z_-]{4,}"\s*:')
_LIKE_JSON_IN_UTF16 = re.compile(rb'"\0(?:[A-Za-z_-]\0){4,}"\0:')
_OUTPUT_SUFFIXES = (".json", ".yaml", ".yml")
_LEFT_OUT = "files and folders that are no outputs are left out"


def files_in(folder: Path) -> list[Path]:
    """Return the files of a twin's folder: all but hidden ones."""
    return [path for path in paths_in(folder) if not path.name.startswith(".") and is_file(path)]


def read_outputs(paths: Iterable[Path], differences: Differences) -> Outputs:
    """Return what files and folders hold. A file with the content of an earlier one adds nothing.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a file that cannot be read, is cut, or has no output. In a folder, only files
            that are meant to be outputs are refused: those named so, empty ones, and those with a command's error.
            Also for more entries than a twin takes.
    """
    reader = _Reader(differences)
    for path in paths:
        try:
            if is_folder(path):
                reader.read_folder(path)
            else:
                reader.read_file(path, may_be_other=False)
        except OSError as error:
            raise _unreadable(path, error.strerror or "it cannot be opened") from None
    return reader.outputs


class _Reader:
    def __init__(self, differences: Differences) -> None:
        self._differences = differences
        self._collector = Collector(differences)
        self._names = NameCounter()
        self._contents: set[bytes] = set()
        self.outputs = self._collector.outputs

    def read_folder(self, folder: Path) -> None:
        entries = [entry for entry in paths_in(folder) if not entry.name.startswith(".")]
        if not entries:
            raise _unreadable(folder, f"it is empty; {_EXPECTED}")

        has_output = False
        for entry in entries:
            may_be_other = entry.suffix.lower() not in _OUTPUT_SUFFIXES
            is_other = is_folder(entry) or _DOCUMENT.fullmatch(entry.name)
            if not is_other and self.read_file(entry, may_be_other=may_be_other):
                has_output = True
            else:
                self._differences.add(_LEFT_OUT, entry.name)

        if not has_output:
            raise _unreadable(folder, f"none of its files is an output, and folders in it are not read; {_EXPECTED}")

    def read_file(self, file: Path, *, may_be_other: bool) -> bool:
        """Add a file's outputs or keys, and return whether it has any.

        Args:
            may_be_other: accept a file without any, unless it is empty or has the error of a command.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the file cannot be read, is damaged, or lacks the outputs that it must have.
        """
        try:
            data = file_bytes(file, MAX_FILE_BYTES)
        except OSError as error:
            raise _unreadable(file, error.strerror or "it cannot be opened") from None
        if data in self._contents:
            return True

        # Outputs come first, because that of describe-clusters has certificates too.
        text = _text_of(file, data)
        if self._add_outputs(file, text or ""):
            self._contents.add(data)
        elif is_key_file(data):
            self.outputs.key_files.append(file)
        elif may_be_other and not self.outputs.failures:
            return False
        else:
            raise self._no_output(file, text or "")
        return True

    def _add_outputs(self, file: Path, text: str) -> bool:
        """Add the outputs in a text, and return whether there are any."""
        text = without_controls(text)
        self._names.add(file, text)

        outputs = self.outputs
        count = outputs.count
        outputs.failures.clear()
        outputs.others.clear()

        for value in read_transcript(file, text):
            self._collector.add(value)
        if outputs.count == count:
            return False

        for failure in outputs.failures:
            self._differences.add("the output of a command that has failed is missing", failure.message)
        if outputs.others:
            self._differences.add("the outputs of other commands are left out", file.name)
        return True

    def _no_output(self, file: Path, text: str) -> HsmError:
        if self.outputs.failures:
            place, message = self.outputs.failures[-1]
            return place.error(f"The command failed, so run it again: {message}")
        if self.outputs.others:
            return self.outputs.others[0].error_at(f"This has no users, keys or cluster. {_IF_OTHER}: {_EXPECTED}.")
        return Place(file, text, 0).error(
            f"The file has no JSON object, or jq has cut it down too far. {_IF_OTHER}: {_EXPECTED}."
        )


def _text_of(file: Path, data: bytes) -> str | None:
    """Return the text of a file; None if it is neither text nor like JSON."""
    # In either encoding, the other part would look like text that is no output.
    if _LIKE_JSON_IN_UTF16.search(data) and _LIKE_JSON.search(data):
        raise _unreadable(
            file,
            "a part of it is in UTF-16 and a part is not, as after PowerShell's `>>`; "
            "save each output in a file of its own",
        )

    try:
        text = decode_text(data)
    except WrongEncoding as error:
        if _LIKE_JSON.search(data.replace(b"\0", b"")):
            raise _unreadable(file, str(error)) from None
        return None

    if not text.strip():
        raise _unreadable(file, f"it is empty, perhaps because its command failed; {_EXPECTED}")
    return text


def _unreadable(path: Path, why: str) -> HsmError:
    return HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{path} cannot be read: {why}."))
