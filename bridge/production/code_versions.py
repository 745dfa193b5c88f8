"""Notice that the code of a tested program has changed, by its contents: a build may write the same classes again."""

from __future__ import annotations

import hashlib
import re
import zipfile
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path, PurePosixPath

from bridge.engine.findings.places import Place, class_of_test
from bridge.system.path_checks import is_dir, is_file

Versions = Mapping[str, Mapping[str, str]]
"""For a folder of classes, a jar or a source file: a digest of the :data:`WHOLE`, and one of some of its classes."""

WHOLE = ""

_FILE_OF_TESTS = re.compile(r"(test_.*|.*_test)\.py")


class Code:
    """The code as it is now. Each path is read once, and counts as unchanged if all its classes are gone."""

    def __init__(self) -> None:
        self._digests: dict[str, Mapping[str, str]] = {}

    def versions(self, paths: Iterable[str], places: Iterable[Place]) -> Versions:
        """Return the versions of these paths, with those of the classes that the places name."""
        found = {path: self._read(path) for path in paths}
        names = {WHOLE}.union(*map(_Classes(found).named_in, set(places)))
        return {path: {name: each[name] for name in names & each.keys()} for path, each in found.items() if each}

    def changed_path(self, earlier: Versions) -> str:
        """Return a path in which anything has changed; else nothing."""
        return next((path for path, digests in earlier.items() if self._has_changed(path, digests, {WHOLE})), "")

    def outdated_places(self, earlier: Versions, places: Iterable[Place]) -> set[Place]:
        """Return the places of which a class has changed. For one that names no class, any change counts.

        A change of hsmbridge.properties counts for all places.
        """
        classes = _Classes(earlier)
        changed = {
            path: digests for path, digests in earlier.items() if self._read(path).get(WHOLE) != digests.get(WHOLE)
        }
        return {
            place
            for place in places
            for path, digests in changed.items()
            if self._ends(place, path, digests, classes.named_in(place) or {WHOLE})
        }

    def _ends(self, place: Place, path: str, digests: Mapping[str, str], names: set[str]) -> bool:
        # A finding of pytest depends on its own file of tests, and on no other.
        if place and _FILE_OF_TESTS.fullmatch(Path(path).name):
            if Path(path).name != PurePosixPath(place.test.partition("::")[0]).name:
                return False
            if is_dir(Path(path).parent) and not self._read(path):
                return True
        return self._has_changed(path, digests, {WHOLE} if path.endswith(".properties") else names)

    def _has_changed(self, path: str, digests: Mapping[str, str], names: set[str]) -> bool:
        now = self._read(path)
        return bool(now) and any(now.get(name) != digests[name] for name in names if name in digests)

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


class _Classes:
    """The classes that have a version."""

    def __init__(self, versions: Versions) -> None:
        self._names = {name for digests in versions.values() for name in digests} - {WHOLE}
        self._by_simple_name = defaultdict[str, set[str]](set)
        for name in self._names:
            self._by_simple_name[name.rpartition(".")[2]].add(name)

    def named_in(self, place: Place) -> set[str]:
        """Return those of a place. A source file, or a place of an earlier release, tells a class only by its file."""
        names = {class_of_test(place.test)} & self._names
        for frame in place.frames:
            names |= {frame.outer_class} & self._names or self._by_simple_name.get(frame.file_stem, set())
        return names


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
