"""The binaries of Windows: what they need."""

from __future__ import annotations

import re
from pathlib import Path

import pefile

from runtime_builder.contents import OLDEST_WINDOWS, BuildError, Needs, dotted

MAGIC = b"MZ"

# The Universal C Runtime, api-ms-win-crt-*, is a part of Windows 10, unlike Visual C++'s vcruntime140.dll:
# https://learn.microsoft.com/cpp/windows/universal-crt-deployment
_PART_OF_WINDOWS = re.compile(
    r"(api-ms-win-(core|crt)-[\w-]+|advapi32|bcrypt|bcryptprimitives|crypt32|iphlpapi|kernel32|mswsock|netapi32|ntdll"
    r"|ntdsapi|ole32|oleaut32|powrprof|propsys|psapi|rpcrt4|secur32|sfc|shell32|user32|userenv|version|ws2_32)\.dll"
)

_IMPORT_TABLES = ("DIRECTORY_ENTRY_IMPORT", "DIRECTORY_ENTRY_DELAY_IMPORT")
"""A binary has each of these attributes only if it has that table."""


def needs_of(binary: Path) -> Needs:
    """Read what a program or library needs. The names of libraries are in lower case, because Windows ignores case.

    Raises:
        BuildError: if it is not for x86-64.
    """
    image = pefile.PE(data=binary.read_bytes(), fast_load=True)
    if image.FILE_HEADER.Machine != pefile.MACHINE_TYPE["IMAGE_FILE_MACHINE_AMD64"]:
        raise BuildError(f"{binary.name} has no code for x86-64.")

    directories = [pefile.DIRECTORY_ENTRY[f"IMAGE_{table}"] for table in _IMPORT_TABLES]
    image.parse_data_directories(directories, import_dllnames_only=True)
    names = {row.dll.decode().lower() for table in _IMPORT_TABLES for row in getattr(image, table, [])}

    subsystem_version = (image.OPTIONAL_HEADER.MajorSubsystemVersion, image.OPTIONAL_HEADER.MinorSubsystemVersion)
    return Needs(
        libraries=frozenset(name for name in names if not _PART_OF_WINDOWS.fullmatch(name)),
        newer_system=frozenset([f"Windows {dotted(subsystem_version)}"] if subsystem_version > OLDEST_WINDOWS else []),
        outer_folders=(),
    )
