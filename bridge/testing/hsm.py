"""An HSM that lasts as long as a test, and folders that last as long as the process that made them."""

from __future__ import annotations

import os
import secrets
import shutil
import sys
import tempfile
from collections.abc import Callable
from contextlib import closing, suppress
from functools import cached_property
from pathlib import Path
from typing import Self, Unpack

from bridge.cluster import Cluster
from bridge.cluster.faults import Order, order
from bridge.engine import Role, Session
from bridge.store import create_home
from bridge.store.files import OWNER_ONLY
from bridge.testing.drills import PATIENCE, Outcome, drill

if sys.platform != "win32":
    import fcntl

_MAKER = "maker.lock"


class TemporaryHsm:
    """A new HSM in a temporary folder; it is removed at the end of the ``with`` block.

    Attributes:
        home: the folder of the HSM, as ``HSMBRIDGE_HOME`` names it.
        user: a crypto user.
        password: the crypto user's.
        admin_password: the password of the admin, whose name is ``admin``.
    """

    def __init__(self, folder: Path | None = None) -> None:
        """Make the HSM, by default below the system's folder for temporary files."""
        self.user = "alice"
        self.password, self.admin_password = secrets.token_hex(12), secrets.token_hex(12)
        # Not pytest's tmp_path: its name may be too long for a socket.
        self.home = new_folder("hsm-", folder)
        self._open: list[Cluster] = []
        self._kept: int | None = None
        try:
            create_home(
                self.home,
                admin_password=self.admin_password.encode(),
                user=self.user,
                password=self.password.encode(),
                random_passwords=True,
            )
            self._kept = keep(self.home)
        except BaseException:
            self.close()
            raise

    @cached_property
    def session(self) -> Session:
        """A session of the crypto user, for tests in Python."""
        cluster = Cluster(self.home)
        self._open.append(cluster)
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, self.user, self.password.encode())
        return session

    def fault(self, hsm: str = "", **faults: Unpack[Order]) -> None:
        """Order that something goes wrong, in place of what was ordered before; without arguments, that all is well.

        Programs that use the HSM meet it with their next operation. See :func:`bridge.cluster.faults.order`.
        """
        with closing(Cluster(self.home)) as cluster:
            order(cluster, hsm, **faults)

    def drill(self, name: str, program: Callable[[], object], patience: float = PATIENCE) -> Outcome:
        """Call a program during a fault, and return what it did; see :mod:`bridge.testing.drills`."""
        with closing(Cluster(self.home)) as cluster:
            return drill(cluster, name, program, patience)

    def close(self) -> None:
        """Remove the HSM, and end the daemon that a Java program may have started for it; twice does nothing more."""
        while self._open:
            self._open.pop().close()
        if self.home.exists():
            remove_hsm(self.home)
        if self._kept is not None:
            os.close(self._kept)
            self._kept = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def new_folder(prefix: str, parent: Path | None) -> Path:
    """Make a folder for temporary files, and remove those of the same prefix whose makers were killed."""
    for left in Path(parent or tempfile.gettempdir()).glob(f"{prefix}*/{_MAKER}"):
        with suppress(OSError):  # another process removes it too, or it is another user's
            if _is_left(left):
                remove_hsm(left.parent)
    return Path(tempfile.mkdtemp(prefix=prefix, dir=parent)).resolve()


def keep(folder: Path) -> int | None:
    """Show others that the maker of a folder lives; return a descriptor that does so until it is closed."""
    if sys.platform == "win32":
        return None
    new = folder / f"{_MAKER}.new"
    descriptor = os.open(new, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, OWNER_ONLY)
    # A process that is forked does not have this lock.
    fcntl.lockf(descriptor, fcntl.LOCK_EX)
    new.rename(folder / _MAKER)
    return descriptor


def remove_hsm(home: Path) -> None:
    """Remove the folder of an HSM, or of several, and end the daemons that programs may have started for them."""
    # Without the name of the folder no program starts another daemon.
    leaving = home.rename(home.with_name(f"{home.name}-removed"))
    try:
        if os.name == "posix":
            from bridge.server.home_lock import stop

            for each in (leaving, *leaving.glob("hsm-*")):
                stop(each)
    finally:
        shutil.rmtree(leaving)


def _is_left(maker: Path) -> bool:
    if sys.platform == "win32":
        return False
    with maker.open("r+b") as file:
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True
