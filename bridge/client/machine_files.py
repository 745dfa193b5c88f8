"""The files that a production machine has beside its cluster, and that an application's configuration names."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path

from bridge.client.tree import Tree
from bridge.locate.config_check import Entry
from bridge.locate.config_file import ConfigFile
from bridge.store.disk.layout import C_FILE, CONFIG_FILE
from bridge.store.disk.private_files import replace_file
from bridge.system import IS_UNIX
from bridge.system.path_checks import exists, is_file

Files = Mapping[str, Path]
"""By the field of :class:`Properties` that chooses a path. Variables and system properties are named after it.

A further keystore file is ``keystore.NAME``.
"""

CERTIFICATE_FILES = {"keystore": "keystore.p12", "truststore": "truststore.p12", "ca": "ca.pem"}
"""Their names in a home. They hold no key, and work on any machine."""

KEYSTORE_NAME = "[a-z0-9]+(?:-[a-z0-9]+)*"
"""The NAME of a further keystore file. No two give the same variable or system property."""

_FURTHER_KEYSTORE = re.compile(rf"(keystore\.(?!password\.){KEYSTORE_NAME})\.p12")

LIBRARY = "pkcs11_library"
SUNPKCS11 = "sunpkcs11_config"
SUNPKCS11_FILE = "sunpkcs11.cfg"

if IS_UNIX:
    NO_LIBRARY = (
        "This hsmbridge has no PKCS#11 library, because it was installed without a compiler for C23. "
        "Install a current gcc or clang, and then hsmbridge again."
    )
else:
    NO_LIBRARY = "hsmbridge has no PKCS#11 library on Windows. Run what needs it on Linux or macOS, and skip it here."

LEFT_OUT = f"The PKCS#11 library and the configuration of SunPKCS11 are left out. {NO_LIBRARY}"


def further_keystore(name: str) -> str:
    """Return the name among the :data:`Files` for the line ``keystore.NAME``."""
    return f"keystore.{name}"


def file_name(name: str) -> str:
    """Return the name in a home of one of the :func:`certificate_files`."""
    return CERTIFICATE_FILES.get(name, f"{name}.p12")


def variable_of(name: str) -> str:
    """Return the variable that names one of the :data:`Files`."""
    return f"HSMBRIDGE_{name.upper()}".replace(".", "_").replace("-", "_")


def variables_of(files: Files) -> dict[str, str]:
    """Return the variables that name the files."""
    return {variable_of(name): str(path) for name, path in files.items()}


def property_of(name: str) -> str:
    """Return the system property that names one of the :data:`Files`."""
    return f"hsmbridge.{name.replace('_', '.')}"


def write_options(file: Path, options: Mapping[str, object]) -> None:
    """Write a client's configuration file that has switches, and no servers.

    Raises:
        OSError: if it cannot be written.
    """
    content = {"clusters": [{"cluster": {"options": dict(options)}}]}
    replace_file(file, json.dumps(content, indent=2).encode())


def read_options(home: Path, component: str) -> Entry:
    """Return the switches that a home has for a component; by default those of the JCE provider."""
    has_own = component == "pkcs11" and exists(home / C_FILE)
    clusters = ConfigFile(home / (C_FILE if has_own else CONFIG_FILE)).clusters() or [{}]
    return dict(clusters[0].get("options", {}))


def files_in_tree(tree: Tree, of_home: Iterable[str] = ()) -> dict[str, Path]:
    """Return the places in a client tree of the library's files, and of some :func:`certificate_files`.

    AWS's client has none of them, so none leads to production.
    """
    names = {name: file_name(name) for name in of_home} | {LIBRARY: "hsmbridge_pkcs11.so", SUNPKCS11: SUNPKCS11_FILE}
    return {name: tree.ca.with_name(file) for name, file in names.items()}


def certificate_files(home: Path) -> dict[str, Path]:
    """Return those of a home, with its further keystore files; none unless its properties have asked for them."""
    files = {name: home / file for name, file in CERTIFICATE_FILES.items()}
    if not all(is_file(file) for file in files.values()):
        return {}

    further = filter(None, map(_FURTHER_KEYSTORE.fullmatch, sorted(os.listdir(home))))
    return files | {found[1]: home / found[0] for found in further}


def library_files(home: Path, library: Path) -> dict[str, Path]:
    """Write the configuration of SunPKCS11 into a home, and return it with its library.

    Raises:
        OSError: if the home cannot be written.
    """
    replace_file(home / SUNPKCS11_FILE, sunpkcs11_config(library))
    return {LIBRARY: library, SUNPKCS11: home / SUNPKCS11_FILE}


def sunpkcs11_config(library: Path) -> bytes:
    """Return the configuration of the provider ``SunPKCS11-CloudHSM`` (the JDK's "PKCS#11 Reference Guide")."""
    path = str(library).replace("\\", "\\\\").replace('"', '\\"')
    # The JDK reads the file as Latin-1. Other letters reach it only through a system property.
    if max(path) > "\xff":
        path = f"${{{property_of(LIBRARY)}}}"
    return f'name = CloudHSM\nlibrary = "{path}"\n'.encode("latin-1")
