"""Parse the files of a twin, the saved output of cloudhsm-cli and the AWS CLI, and locate mistakes in them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bridge.engine import HsmError, ReturnCode
from bridge.engine.cli_attribute_formats import with_cli_names
from bridge.quoting import message_line
from bridge.text import MAX_FILE_BYTES, decode_text, file_bytes

_AFTER_PROMPTS = re.compile(r'(?:[\s\ufeff]+|[^\n{">$#%]*[>$#%][^\n{]*)*+(.)')
"""Finds the first character after a terminal's prompts and commands, such as ``aws-cloudhsm > key list``."""
_BRACES = re.compile(r'"(?:[^"\\]++|\\.)*+"|[{}]')
_KINDS = {str: "text", int: "a whole number", list: "a list of objects", dict: "an object"}
_EXPECTED = (
    "a twin takes the JSON of `cloudhsm-cli user list`, `key list --verbose` or `aws cloudhsmv2 describe-clusters`"
)


class Node(dict[str, Any]):
    """A JSON object with its position in the file."""

    def __init__(self, file: Path, text: str, start: int) -> None:
        self.file, self.text, self.start = file, text, start

    def place(self, name: str = "") -> str:
        """Return file, line and column of the object, or of one of its fields."""
        at = max(self.start, self.text.find(json.dumps(name), self.start)) if name in self else self.start
        found = json.JSONDecodeError("", self.text, at)
        return f"{self.file}, line {found.lineno}, column {found.colno}"

    def error_at(self, message: str, name: str = "") -> HsmError:
        """Return an error with the place of the object, or of one of its fields."""
        return HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{self.place(name)}: {message}"))

    @contextmanager
    def locate_errors(self, name: str = "") -> Iterator[None]:
        """Add the place to the engine's errors in the block, which must not read fields."""
        try:
            yield
        except HsmError as error:
            raise self.error_at(with_cli_names(error.message), name) from None
        except ValueError as error:
            raise self.error_at(f"{name!r} does not take {self.get(name)!r}: {error}.", name) from None

    def field(self, name: str, kind: type) -> Any:
        """Return a field of a type; a missing one is empty, or 0."""
        value = self.get(name)
        if value is None:
            return Node(self.file, self.text, self.start) if kind is dict else kind()
        if not isinstance(value, kind) or (isinstance(value, list) and any(type(each) is not Node for each in value)):
            raise self.error_at(f"{name!r} takes {_KINDS[kind]}.", name)
        return value

    def allow_only(self, *names: str) -> Node:
        """Refuse other fields than these, and return the object."""
        if unknown := [name for name in self if name not in names]:
            raise self.error_at(f"There is no {unknown[0]!r} here; there are {', '.join(names)}.", unknown[0])
        return self


def files_in(folder: Path) -> list[Path]:
    """Return the files of a twin's folder: all but hidden ones."""
    return sorted(filter(Path.is_file, folder.glob("[!.]*")))


def read_outputs(path: Path) -> list[Node]:
    """Return the data of each command's output in a file, or in a folder's files except hidden ones."""
    try:
        if path.is_dir() and (files := files_in(path)):
            return [output for file in files for output in read_outputs(file)]
        if not path.is_dir() and (found := list(_parse_outputs(path, decode_text(file_bytes(path, MAX_FILE_BYTES))))):
            return found
        why = f"it is empty; {_EXPECTED}"
    except (OSError, ValueError, RecursionError) as error:
        why = getattr(error, "strerror", str(error))
    raise HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{path} cannot be read: {why}."))


def _parse_outputs(file: Path, text: str) -> Iterator[Node]:
    def node(pairs: list[tuple[str, Any]]) -> Node:
        # The decoder calls this at each closing brace.
        while (token := next(tokens))[0] != "}":
            if token[0] == "{":
                open_braces.append(token.start())
        parsed = Node(file, text, open_braces.pop())
        for name, value in pairs:
            if name in parsed:
                raise parsed.error_at(f"{name!r} is here twice; take one out.", name)
            parsed[name] = value
            if "password" in name.lower():
                raise parsed.error_at(f"Passwords do not belong in the files of a twin: take {name!r} out.", name)
        return parsed

    end, open_braces = 0, list[int]()
    while first := _AFTER_PROMPTS.match(text, end):
        if first[1] != "{":
            raise Node(file, text, first.start(1)).error_at(f"No JSON output begins here: {_EXPECTED}.")
        tokens = _BRACES.finditer(text, first.start(1))
        try:
            output, end = json.JSONDecoder(object_pairs_hook=node, strict=False).raw_decode(text, first.start(1))
        except json.JSONDecodeError as error:
            why = f"This is not JSON: {error.msg}" if "}" in text[error.pos :] else "The file is cut: save all of it"
            raise Node(file, text, error.pos).error_at(f"{why}.") from None
        if output.get("error_code", 0) not in (0, "0"):
            raise output.error_at(f"The command failed, so run it again: {output.get('data')}", "data")
        data = output["data"] if isinstance(output.get("data"), Node) else output
        if not data.keys() & {"users", "matched_keys", "Clusters"}:
            raise data.error_at(f"This has no 'users', 'matched_keys' or 'Clusters': {_EXPECTED}.")
        pages = ("total_key_count", "returned_key_count", "next_token", "NextToken", "ResponseMetadata")
        yield data.allow_only("users", "matched_keys", "Clusters", "error_code", *pages)
