"""Make a tree, or update its programs."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import sys
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path

from bridge import __version__
from bridge.client.configuration import default_cluster, default_logging
from bridge.client.tree import COMPONENTS, Component, Tree, is_our_script
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.rules import RULES
from bridge.pkcs11 import build
from bridge.quoting import printable
from bridge.runtime import MARKER, runtime_folder
from bridge.store.disk.private_files import draft_of
from bridge.system.path_checks import exists, is_dir

SDK_VERSION = "5.18.1"
BOOT_JAR = "lib/cloudhsm-jce.jar"
"""A link to the jar, whose name has no version. It is not in java/, which programs read with a wildcard."""
ENGINES = "lib/engines"
"""A folder for ``OPENSSL_ENGINES``."""

_JAR = Path(__file__).parents[1] / "jvm/hsmbridge.jar"
_RUNTIME = "runtime"
_PROGRAM_FOLDERS = ("bin", "java", "lib", _RUNTIME)
_SCRIPTS = ["bin/cloudhsm-cli", *(RULES["tree.tool"] % name for name in COMPONENTS)]

_READABLE = 0o644
_EXECUTABLE = 0o755
_SHARED_FILE = 0o666
_SHARED_FOLDER = 0o777  # without the sticky bit, so that one user can replace the file of another
_LOG_FOLDER = 0o1777

# Only the shell's own commands: the base of an image may have nothing else.
_SCRIPT = """\
#!/bin/sh
{signature}
# A link to this file, or a copy of it, uses the tree that it was made for.
tree=${{0%/*}}/..
[ -f "$tree/{marker}" ] || tree={prefix}
# The user's OpenSSL configuration may load the engine of this tree, which would start this Python again.
export OPENSSL_CONF=/dev/null
exec {python} -m {module} "$tree" {arguments}"$@"
"""


@dataclass(frozen=True)
class Installation:
    """A tree to make.

    Attributes:
        folder: where its files are written.
        prefix: where programs see it; another path than ``folder`` if it is to be mounted or unpacked there.
        is_shared: whether every user may change its configuration.
        links_runtime: whether it only links to the runtime, and so works only on this machine.
    """

    folder: Path
    prefix: Path
    sdk_version: str = SDK_VERSION
    is_shared: bool = False
    links_runtime: bool = False

    def run(self) -> None:
        """Write the programs, and those files of etc/ that are missing. Running programs keep their old files.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the folder has AWS's real client, and ``FUNCTION_FAILED`` if it cannot be
                written.
        """
        with self.writing():
            self._require_no_real_client()
            self._make_folder(self.folder)

            # The marker comes first, so that the next run can finish an interrupted one.
            marker = {"version": __version__, "sdk-version": self.sdk_version}
            self._write(RULES["tree.marker"], f"{json.dumps(marker)}\n".encode())

            self._copy_runtime()
            self._write_scripts()
            self._write_jar()
            self._copy_libraries()
            self._write_configuration()
            if self.is_shared or not exists(self.folder / "run"):  # an owner may have closed it
                self._make_folder(self.folder / "run", _LOG_FOLDER)

    def write_setting(self, path: Path, content: bytes) -> None:
        """Create or replace a file of etc/, named by its path below the prefix.

        Raises:
            OSError: if it cannot be written; see :meth:`writing`.
        """
        mode = _SHARED_FILE if self.is_shared else _READABLE
        self._write(path.relative_to(self.prefix), content, mode)

    def link_library(self, path: Path) -> None:
        """Give the PKCS#11 library a further name in etc/; see :meth:`write_setting`."""
        self._link(str(path.relative_to(self.prefix)), f"../lib/{build.TREE_MODULE.name}")

    @contextmanager
    def writing(self) -> Iterator[None]:
        """Turn an OSError of the block into ``FUNCTION_FAILED``."""
        try:
            yield
        except OSError as error:
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                f"The client cannot be written to {printable(self.folder)} ({error.strerror or error}). "
                "Run this as a user who may write there, or choose another folder with --prefix.",
            ) from None

    def _require_no_real_client(self) -> None:
        if Tree(self.folder).sdk_version() or is_our_script(self.folder / RULES["tree.relay"]):
            # AWS's packages may have been installed over the tree since.
            scripts = (self.folder / name for name in _SCRIPTS)
            found = [path for path in scripts if exists(path) and not is_our_script(path)]
        else:
            # A CA alone may be a team's own, put there first. A configuration file may lead to production.
            programs = [path for name in _PROGRAM_FOLDERS for path in sorted((self.folder / name).glob("*"))]
            found = [*programs, *self.folder.glob(RULES["tree.config"] % "*"), *self.folder.glob(RULES["tree.marker"])]

        if found:
            foreign = found[0].relative_to(self.folder)
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{printable(self.folder)} has {printable(foreign)}, which hsmbridge did not put there. "
                "It may be AWS's real client, and is not overwritten. "
                "Remove it first, or choose another folder with --prefix.",
            )

    def _copy_runtime(self) -> None:
        """Copy the runtime that runs this, unless the tree has it; remove the tree's if this is another Python."""
        source = runtime_folder()
        target = self.folder / _RUNTIME
        if source and exists(target / MARKER) and (target / MARKER).read_bytes() == (source / MARKER).read_bytes():
            return
        if source and self.links_runtime:
            self._link(_RUNTIME, str(source))
            return

        draft = self.folder / f".{_RUNTIME}-unfinished"
        shutil.rmtree(draft, ignore_errors=True)
        if source:
            shutil.copytree(source, draft, symlinks=True, copy_function=shutil.copy)

        if exists(target):
            shutil.rmtree(target)
        if source:
            draft.rename(target)

    def _write_scripts(self) -> None:
        for name in _SCRIPTS:
            self._write_script(name, "bridge.cli.client", f"{Path(name).name} ")
        self._write_script(RULES["tree.relay"], "bridge.client.relay", "")

    def _write_script(self, name: str, module: str, arguments: str) -> None:
        # Neither Python reads the user's variables or folder. Only the second may be installed in the user's home.
        if runtime_folder():
            python = f'"$tree/{_RUNTIME}/bin/python3" -I'
        else:
            python = f"{shlex.quote(sys.executable)} -EP"

        text = _SCRIPT.format(
            signature=RULES["tree.signature"],
            marker=RULES["tree.marker"],
            prefix=shlex.quote(str(self.prefix)),
            python=python,
            module=module,
            arguments=arguments,
        )
        self._write(name, os.fsencode(text), _EXECUTABLE)

    def _write_jar(self) -> None:
        """Write the provider's jar with the resource that makes it a part of this tree, and remove other versions."""
        jar = BytesIO(_JAR.read_bytes())
        with zipfile.ZipFile(jar, "a") as archive:
            entry = zipfile.ZipInfo(RULES["tree.jar_resource"], archive.infolist()[0].date_time)
            archive.writestr(entry, os.fsencode(self.prefix))

        name = f"java/cloudhsm-jce-{self.sdk_version}.jar"
        self._write(name, jar.getvalue())
        self._link(BOOT_JAR, f"../{name}")
        for other in self.folder.glob("java/cloudhsm-jce-*.jar"):
            if other != self.folder / name:
                other.unlink()

    def _copy_libraries(self) -> None:
        """Copy the headers, and the libraries if a C compiler has made them."""
        for header in build.HEADERS.glob("*.h"):
            self._write(f"include/pkcs11/{header.name}", header.read_bytes())
        for library in (build.TREE_MODULE, build.ENGINE):
            if exists(library):
                self._write(f"lib/{library.name}", library.read_bytes(), _EXECUTABLE)
        if exists(build.ENGINE):
            self._link(f"{ENGINES}/cloudhsm.so", f"../{build.ENGINE.name}")

    def _write_configuration(self) -> None:
        tree = Tree(self.prefix)
        etc = self.folder / tree.ca.parent.relative_to(self.prefix)
        mode = _SHARED_FOLDER if self.is_shared else None
        self._make_folder(etc, mode)

        for name in COMPONENTS:
            component = Component(tree, name)
            if not os.path.lexists(etc / component.config.name):
                clusters = [{"type": "hsm1", "cluster": default_cluster(component)}]
                content = {"clusters": clusters, "logging": default_logging(component)}
                self.write_setting(component.config, f"{json.dumps(content, indent=2)}\n".encode())

    def _write(self, name: str | Path, content: bytes, mode: int = _READABLE) -> None:
        """Replace a file in one step: a library that is changed in place crashes the programs that have loaded it."""
        with self._replacement(name) as draft:
            draft.write_bytes(content)
            draft.chmod(mode)

    def _link(self, name: str, target: str) -> None:
        with self._replacement(name) as draft:
            draft.symlink_to(target)

    @contextmanager
    def _replacement(self, name: str | Path) -> Iterator[Path]:
        """Yield a new path, and move what the block creates there to a path in the tree."""
        path = self.folder / name
        self._make_folder(path.parent)
        draft = draft_of(path)
        try:
            yield draft
            draft.replace(path)
        finally:
            draft.unlink(missing_ok=True)

    def _make_folder(self, folder: Path, mode: int | None = None) -> None:
        """Create a folder and its parents for all users, whatever the umask; give it ``mode`` if it is this user's."""
        for each in (*reversed(folder.parents), folder):
            try:
                each.mkdir()
            except OSError:
                # Asked afterwards, because another installation may create it at any moment.
                if not is_dir(each):
                    raise
            else:
                each.chmod(_EXECUTABLE)
        if mode is not None and os.geteuid() in (0, folder.stat().st_uid):
            folder.chmod(mode)
