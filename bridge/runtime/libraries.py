"""Keep the shared libraries in use, and check that the binaries need only an old glibc beside them."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from bridge.runtime.contents import OLDEST_GLIBC, SITE_PACKAGES, BuildError, regular_files, run

_PART_OF_GLIBC = re.compile(r"(lib(c|dl|m|pthread|rt|util)|ld-linux[\w-]*)\.so\.\d")


@dataclass(frozen=True)
class Needs:
    """What an ELF file asks of the dynamic linker.

    Attributes:
        libraries: the names of those that are not part of glibc.
        glibc: the versions of glibc's symbols, such as ``2.17`` or ``ABI_DT_RELR``.
        search_path: the folders in which it looks for libraries.
    """

    libraries: frozenset[str]
    glibc: frozenset[str]
    search_path: tuple[str, ...]


def needs_of(binary: Path) -> Needs:
    """Read an ELF file's needs."""
    headers = run("env", "LC_ALL=C", "objdump", "--private-headers", binary)
    libraries = re.findall(r"^ +NEEDED +(\S+)$", headers, re.MULTILINE)
    paths = re.findall(r"^ +(?:RPATH|RUNPATH) +(.*)$", headers, re.MULTILINE)
    references = headers.partition("Version References:")[2]
    return Needs(
        libraries=frozenset(name for name in libraries if not _PART_OF_GLIBC.fullmatch(name)),
        glibc=frozenset(re.findall(r" GLIBC_(\S+)$", references, re.MULTILINE)),
        search_path=tuple(folder for path in paths for folder in path.split(":")),
    )


def binaries(folder: Path) -> list[Path]:
    """Return the ELF files below a folder."""
    return [file for file in regular_files(folder) if _is_elf(file)]


def keep_needed_libraries(runtime: Path) -> None:
    """Remove the libraries of ``lib`` that nothing loads. The others get the name that is asked for, without links."""
    folder = runtime / "lib"
    waiting = [binary for binary in binaries(runtime) if binary.parent != folder]
    needed: dict[str, Path] = {}
    while waiting:
        for name in needs_of(waiting.pop()).libraries - needed.keys():
            if (folder / name).exists():
                needed[name] = (folder / name).resolve()
                waiting.append(needed[name])

    for name, file in needed.items():
        file.replace(folder / name)
    for path in list(folder.glob("*.so*")):
        if path.name not in needed:
            path.unlink()


def strip(runtime: Path) -> None:
    """Remove the symbols that only debuggers read. hsmbridge's own libraries stay as its wheel has them."""
    own = runtime / SITE_PACKAGES / "bridge"
    run("strip", "--strip-unneeded", *(binary for binary in binaries(runtime) if not binary.is_relative_to(own)))


def check_binaries(runtime: Path) -> None:
    """Raise BuildError if a binary needs a newer glibc, or a library or folder outside the runtime."""
    carried = {path.name for path in (runtime / "lib").glob("*.so*")}
    oldest = ".".join(map(str, OLDEST_GLIBC))
    faults = []
    for binary in binaries(runtime):
        name = binary.relative_to(runtime)
        needs = needs_of(binary)
        # Other programs load hsmbridge's own libraries, and they do not look into the runtime.
        available = set() if name.is_relative_to(SITE_PACKAGES / "bridge") else carried

        faults += [f"{name} needs {library}" for library in sorted(needs.libraries - available)]
        faults += [f"{name} needs GLIBC_{version}" for version in sorted(needs.glibc) if not _is_old(version)]
        faults += [f"{name} looks in '{folder}'" for folder in needs.search_path if not folder.startswith("$ORIGIN")]
    if faults:
        raise BuildError("\n  ".join([f"The runtime would need more than glibc {oldest}:", *faults]))


def _is_old(version: str) -> bool:
    numbers = version.split(".")
    return all(map(str.isdigit, numbers)) and tuple(map(int, numbers)) <= OLDEST_GLIBC


def _is_elf(file: Path) -> bool:
    with file.open("rb") as stream:
        return stream.read(4) == b"\x7fELF"
