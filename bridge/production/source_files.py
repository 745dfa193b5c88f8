"""Find the file and the line of a place in the repository. A stack trace has only the name of the file."""

from __future__ import annotations

import itertools
import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from bridge.engine.findings.places import Frame, Place, class_of_test
from bridge.text import MAX_FILE_BYTES, file_bytes

_OF_THE_JVM = (".java", ".kt", ".groovy", ".scala")
_BUILD_FILES = ("pom.xml", "build.gradle", "build.gradle.kts", "pyproject.toml")
_OUTPUT_FOLDERS = frozenset({"target", "build", "out"})
_MAX_FOLDERS = 100_000  # outside a repository, the current folder may be a whole disk

_PACKAGE = re.compile(r"^\ufeff?[ \t]*package[ \t]+([\w.`]+)", re.MULTILINE)
_DEFINITION = re.compile(r"\b(?:void|fun|def|class)\s+[`\"']?(\w+)")


class Position(NamedTuple):
    """A path from the repository's root, with slashes, and a line from 1."""

    path: str
    line: int


class _Outline(NamedTuple):
    """A file's package, and the lines at which each name is defined."""

    package: str
    definitions: Mapping[str, list[int]]


class SourceFiles:
    """The sources of the repository that a folder is in. Without one, they are those below that folder."""

    def __init__(self, folder: Path) -> None:
        self._root = next((each for each in (folder, *folder.parents) if os.path.exists(each / ".git")), folder)
        self._folder = folder
        self._by_package: dict[str, dict[str, list[Path]]] = {}  # for the name of a file
        self._build_files: dict[Path, Path] = {}
        self._outlines: dict[Path, _Outline] = {}

    def position_of(self, place: Place, module: str = "") -> Position:
        """Return the team's line, or else that of its test, or else the beginning of the nearest build file.

        Args:
            module: the folder in which the tests ran. It decides between files of the same name and package.
        """
        near = Path(module) if module else self._folder
        origin = place.key_origin or place
        for frame in filter(None, (origin.own, origin.outer)):
            if file := self._nearest(self._files_of(frame), near):
                return self._position(file, max(frame.line, 1))

        files, names = self._files_of_test(place.test)
        if file := self._nearest(files, near):
            return self._position(file, self._line_of(file, names))
        if near not in self._build_files:
            files = [file for name in _BUILD_FILES for file in self._by_name.get(name, [])]
            self._build_files[near] = self._nearest(files, near) or self._root / "hsmbridge.properties"
        return self._position(self._build_files[near], 1)

    def _position(self, file: Path, line: int) -> Position:
        return Position(file.relative_to(self._root).as_posix(), line)

    def _files_of(self, frame: Frame) -> list[Path]:
        """A place of an earlier release may lack the class."""
        return self._in_package(frame.file, frame.type) if frame.type else self._by_name.get(frame.file, [])

    def _in_package(self, name: str, class_name: str) -> list[Path]:
        if name not in self._by_package:
            self._by_package[name] = defaultdict(list)
            for file in self._by_name.get(name, []):
                self._by_package[name][self._outline(file).package].append(file)
        return self._by_package[name].get(class_name.rpartition(".")[0], [])

    def _files_of_test(self, test: str) -> tuple[list[Path], list[str]]:
        """Return the files that may have a test of pytest or of Java, and the names that lead to it there."""
        path, *names = test.partition("[")[0].split("::")
        if path.endswith(".py"):
            parts = PurePosixPath(path).parts
            return [file for file in self._by_name.get(parts[-1], []) if file.parts[-len(parts) :] == parts], names

        outer = class_of_test(test)
        simple = outer.rpartition(".")[2]
        files = [file for suffix in _OF_THE_JVM for file in self._in_package(simple + suffix, outer)]
        return files, [simple, *re.findall(r"\w+", test.removeprefix(outer).partition(" ")[0])]

    def _line_of(self, file: Path, names: Iterable[str]) -> int:
        """Return the line of the last name that the file defines after the ones before it."""
        line = 1
        for name in names:
            line = next((each for each in self._outline(file).definitions.get(name, []) if each >= line), line)
        return line

    def _nearest(self, files: Iterable[Path], near: Path) -> Path | None:
        def distance(file: Path) -> tuple[bool, int, int, Path]:
            folders = itertools.takewhile(lambda part: part != "src", file.relative_to(self._root).parent.parts)
            shared = itertools.takewhile(lambda pair: pair[0] == pair[1], zip(file.parts, near.parts, strict=False))
            return not _OUTPUT_FOLDERS.isdisjoint(folders), -len(list(shared)), len(file.parts), file

        return min(files, key=distance, default=None)

    def _outline(self, file: Path) -> _Outline:
        if file not in self._outlines:
            text = ""
            with suppress(OSError):
                text = file_bytes(file, MAX_FILE_BYTES).decode(errors="replace")

            definitions = defaultdict[str, list[int]](list)
            for number, line in enumerate(re.split(r"\r\n?|\n", text), 1):
                for name in _DEFINITION.findall(line):
                    definitions[name].append(number)
            package = _PACKAGE.search(text)
            self._outlines[file] = _Outline(package[1].replace("`", "") if package else "", definitions)
        return self._outlines[file]

    @cached_property
    def _by_name(self) -> Mapping[str, list[Path]]:
        files = defaultdict[str, list[Path]](list)
        for folder, names in itertools.islice(self._own_folders(), _MAX_FOLDERS):
            for name in names:
                if name.endswith((*_OF_THE_JVM, ".py")) or name in _BUILD_FILES:
                    files[name].append(folder / name)
        return files

    def _own_folders(self) -> Iterator[tuple[Path, list[str]]]:
        """Yield each folder with its files, without hidden folders, other repositories and installed packages."""
        for folder, folders, names in self._root.walk():
            if folder != self._root and not {".git", "pyvenv.cfg"}.isdisjoint((*folders, *names)):
                folders.clear()
            else:
                folders[:] = [name for name in folders if not name.startswith(".") and name != "node_modules"]
                yield folder, names
