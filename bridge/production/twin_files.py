"""The files of a twin: answers of cloudhsm-cli and of the AWS CLI, and the places of mistakes in them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bridge.engine import HsmError, ReturnCode
from bridge.engine.cli_attribute_names import with_cli_names
from bridge.quoting import message_line
from bridge.text import MAX_FILE_BYTES, decode_text, file_bytes

_AFTER_PROMPTS = re.compile(r'(?:[\s\ufeff]+|[^\n{">$#%]*[>$#%][^\n{]*)*+(.)')
"""The first character after what a terminal shows between answers, such as ``aws-cloudhsm > key list``."""
_BRACES = re.compile(r'"(?:[^"\\]++|\\.)*+"|[{}]')
_KINDS = {str: "text", int: "a whole number", list: "a list of objects", dict: "an object"}
_WANTED = (
    "a twin takes the JSON of `cloudhsm-cli user list`, `key list --verbose` or `aws cloudhsmv2 describe-clusters`"
)


class Node(dict[str, Any]):
    """An object of JSON that knows where it stands."""

    def __init__(self, file: Path, text: str, start: int) -> None:
        self.file, self.text, self.start = file, text, start

    def place(self, name: str = "") -> str:
        """Return file, line and column of the object, or of one of its fields."""
        at = max(self.start, self.text.find(json.dumps(name), self.start)) if name in self else self.start
        found = json.JSONDecodeError("", self.text, at)
        return f"{self.file}, line {found.lineno}, column {found.colno}"

    def mistake(self, message: str, name: str = "") -> HsmError:
        """Return the refusal of the object, or of one of its fields."""
        return HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{self.place(name)}: {message}"))

    @contextmanager
    def checking(self, name: str = "") -> Iterator[None]:
        """Add the place to what the engine refuses in a block, which must not read fields."""
        try:
            yield
        except HsmError as error:
            raise self.mistake(with_cli_names(error.message), name) from None
        except ValueError as error:
            raise self.mistake(f"{name!r} does not take {self.get(name)!r}: {error}.", name) from None

    def field(self, name: str, kind: type) -> Any:
        """Return a field of a type; one that is absent is empty, or 0."""
        value = self.get(name)
        if value is None:
            return Node(self.file, self.text, self.start) if kind is dict else kind()
        if not isinstance(value, kind) or (isinstance(value, list) and any(type(each) is not Node for each in value)):
            raise self.mistake(f"{name!r} takes {_KINDS[kind]}.", name)
        return value

    def only(self, *names: str) -> Node:
        """Return the object, unless it has other fields than these."""
        if unknown := [name for name in self if name not in names]:
            raise self.mistake(f"There is no {unknown[0]!r} here; there are {', '.join(names)}.", unknown[0])
        return self


def answers(path: Path) -> list[Node]:
    """Return the data of each answer in a file, or in the files of a folder but for hidden ones."""
    try:
        if path.is_dir() and (files := sorted(filter(Path.is_file, path.glob("[!.]*")))):
            return [answer for file in files for answer in answers(file)]
        if not path.is_dir() and (found := list(_answers(path, decode_text(file_bytes(path, MAX_FILE_BYTES))))):
            return found
        why = f"it is empty; {_WANTED}"
    except (OSError, ValueError, RecursionError) as error:
        why = getattr(error, "strerror", str(error))
    raise HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{path} cannot be read: {why}."))


def _answers(file: Path, text: str) -> Iterator[Node]:
    def node(pairs: list[tuple[str, Any]]) -> Node:
        # The decoder calls this at each closing brace.
        while (token := next(tokens))[0] != "}":
            if token[0] == "{":
                opened.append(token.start())
        made = Node(file, text, opened.pop())
        for name, value in pairs:
            if name in made:
                raise made.mistake(f"{name!r} is here twice; take one out.", name)
            made[name] = value
            if "password" in name.lower():
                raise made.mistake(f"Passwords never stand in the files of a twin: take {name!r} out.", name)
        return made

    end, opened = 0, list[int]()
    while first := _AFTER_PROMPTS.match(text, end):
        if first[1] != "{":
            raise Node(file, text, first.start(1)).mistake(f"No answer begins here: {_WANTED}.")
        tokens = _BRACES.finditer(text, first.start(1))
        try:
            answer, end = json.JSONDecoder(object_pairs_hook=node, strict=False).raw_decode(text, first.start(1))
        except json.JSONDecodeError as error:
            why = f"This is not JSON: {error.msg}" if "}" in text[error.pos :] else "The file is cut: save all of it"
            raise Node(file, text, error.pos).mistake(f"{why}.") from None
        if answer.get("error_code", 0) not in (0, "0"):
            raise answer.mistake(f"The command failed, so run it again: {answer.get('data')}", "data")
        data = answer["data"] if isinstance(answer.get("data"), Node) else answer
        if not data.keys() & {"users", "matched_keys", "Clusters"}:
            raise data.mistake(f"This has no 'users', 'matched_keys' or 'Clusters': {_WANTED}.")
        pages = ("total_key_count", "returned_key_count", "next_token", "NextToken", "ResponseMetadata")
        yield data.only("users", "matched_keys", "Clusters", "error_code", *pages)
