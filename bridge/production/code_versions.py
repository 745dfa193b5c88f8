"""Notice that the code of a tested program has changed, by its contents: a build may write the same classes again."""

from __future__ import annotations

import hashlib
import re
import zipfile
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Set
from contextlib import suppress
from pathlib import Path

from bridge.engine.findings.rules.ways import is_whole_program
from bridge.system.path_checks import is_dir, is_file

Versions = Mapping[str, Mapping[str, str]]
"""For a folder of classes, a jar or a source file: a digest of the :data:`WHOLE`, and one of some of its classes."""

WHOLE = ""

_FILE_OF_TESTS = re.compile(r"(test_.*|.*_test)\.py")


class Code:
    """The code as it is now. Each path is read once, and counts as unchanged if all its classes are gone."""

    def __init__(self) -> None:
        self._digests: dict[str, Mapping[str, str]] = {}

    def versions(self, paths: Iterable[str], places: Iterable[str]) -> Versions:
        """Return the versions of these paths, with those of the classes that the places name."""
        found = {path: self._read(path) for path in paths}
        known = {name for digests in found.values() for name in digests}
        names = {WHOLE}.union(*(_classes_of(place, known) for place in set(places)))
        return {path: {name: each[name] for name in names & each.keys()} for path, each in found.items() if each}

    def changed_path(self, earlier: Versions, place: str = "") -> str:
        """Return a path in which a class of the place has changed, or anything if it names none; else nothing."""
        names = _classes_of(place, {name for digests in earlier.values() for name in digests}) or {WHOLE}
        for path, digests in earlier.items():
            # A finding of pytest depends on its own file of tests, and on no other.
            if place and _FILE_OF_TESTS.fullmatch(Path(path).name):
                if Path(path).stem not in _names_in(place):
                    continue
                if is_dir(Path(path).parent) and not self._read(path):
                    return path
            now = self._read(path)
            if now and any(now.get(name) != digests[name] for name in names & digests.keys()):
                return path
        return ""

    def _read(self, path: str) -> Mapping[str, str]:
        if path not in self._digests:
            files = defaultdict[str, list[tuple[str, int]]](list)
            for file, checksum in sorted(_checksums(Path(path))):
                files[WHOLE].append((file, checksum))
                if file.endswith((".class", ".java")):
                    files[".".join(Path(file).with_suffix("").parts).partition("$")[0]].append((file, checksum))
            self._digests[path] = {
                name: hashlib.sha256(ascii(each).encode()).hexdigest()[:16] for name, each in files.items()
            }
        return self._digests[path]


def _classes_of(place: str, known: Set[str]) -> set[str]:
    """Return the known classes that a place names: its own with its package, and its test's by the file alone."""
    own, _, test = place.partition(" from ")
    if is_whole_program(own):
        return _classes_of(test, known)

    caller = own.partition("(")[0].rpartition(".")[0].partition("$")[0]
    files = re.findall(r"(\w+)\.\w+:", test if caller in known else place)
    return {name for name in known if name != WHOLE and (name == caller or name.rpartition(".")[2] in files)}


def _names_in(place: str) -> set[str]:
    return set(re.findall(r"\w+", place))


def _checksums(path: Path) -> Iterator[tuple[str, int]]:
    with suppress(OSError, ValueError, zipfile.BadZipFile):
        if is_dir(path):
            for file in path.rglob("*.class"):
                yield str(file.relative_to(path)), zlib.crc32(file.read_bytes())
        elif path.suffix == ".jar":
            with zipfile.ZipFile(path) as jar:
                yield from ((each.filename, each.CRC) for each in jar.infolist() if each.filename.endswith(".class"))
        elif is_file(path):
            yield path.name, zlib.crc32(path.read_bytes())
