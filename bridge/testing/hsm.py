"""An HSM that lasts as long as a test, and folders that last as long as the process that made them."""

from __future__ import annotations

import os
import secrets
import shutil
import sys
import tempfile
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, closing, suppress
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any, TypedDict, Unpack

from bridge.cluster import Cluster
from bridge.cluster.faults import Order, order
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.engine.strictness import Strictness, strictness_from_env, strictness_of
from bridge.production.twin import Plan, create, plan_of
from bridge.store.files import OWNER_ONLY
from bridge.store.home import set_strictness
from bridge.testing.drills import PATIENCE, Outcome, drill
from bridge.testing.findings import report_with, rows_of

if sys.platform != "win32":
    import fcntl

_MAKER = "maker.lock"
_KEPT = set[Path]()
"""The folders of this process, which its own locks do not keep out."""


class Shape(TypedDict, total=False):
    """What an HSM is like: as :func:`plan_of` takes it, the files of a ``twin``, and ``as_aws`` as its variable."""

    hsm_type: str
    mode: str
    hsms: int | str
    twin: str | Path | Sequence[str | Path]
    as_aws: bool | str


def planned(shape: Shape) -> tuple[Plan, Strictness]:
    """Check a shape; raises ``ARGUMENTS_BAD``. A strict cluster has as many HSMs as AWS's client wants by default."""
    for name in shape.keys() - Shape.__optional_keys__:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"An HSM has no {name!r}, but {', '.join(Shape.__annotations__)}.")
    strictness = strictness_of(str(shape.get("as_aws", ""))).or_stricter(strictness_from_env())
    twin, hsms = shape.get("twin", ()), str(shape.get("hsms", "")).strip()
    if hsms and not hsms.isdecimal():
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The number of HSMs is a whole number, not {hsms!r}.")
    files = [twin] if isinstance(twin, str | Path) else twin
    plan = plan_of(files, hsm_type=shape.get("hsm_type"), mode=shape.get("mode"), hsms=int(hsms) if hsms else None)
    return plan if plan.hsms or strictness is Strictness.OFF else replace(plan, hsms=MIN_KEY_COPIES), strictness


class TemporaryHsm(AbstractContextManager["TemporaryHsm"]):
    """A new HSM in the temporary folder ``home``; it is removed at the end of the ``with`` block.

    ``user`` and ``password`` are those of a crypto user, and ``admin_password`` is that of the user ``admin``.
    """

    def __init__(self, folder: Path | None = None, **shape: Unpack[Shape]) -> None:
        """Make the HSM, by default below the system's folder for temporary files."""
        plan, strictness = planned(shape)
        self.user = plan.user or "alice"
        self.password, self.admin_password = secrets.token_hex(12), secrets.token_hex(12)
        # Not pytest's tmp_path: its name may be too long for a socket.
        self.home = new_folder("hsm-", folder)
        self._open: list[Cluster] = []
        self._kept: int | None = None
        try:
            admin, password = self.admin_password.encode(), self.password.encode()
            create(self.home, plan, admin_password=admin, user=self.user, password=password, random_passwords=True)
            set_strictness(self.home, strictness)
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

    def report(self, rate: int | None = None) -> dict[str, Any]:
        """Return what ``hsmbridge report --json`` says of this HSM."""
        return report_with(rows_of(self.home), rate)

    def close(self) -> None:
        """Remove the HSM, and end the daemon that a Java program may have started for it; twice does nothing more."""
        while self._open:
            self._open.pop().close()
        if self.home.exists():
            remove_hsm(self.home)
        if self._kept is not None:
            os.close(self._kept)
            self._kept = None

    def __exit__(self, *_: object) -> None:
        self.close()


def new_folder(prefix: str, parent: Path | None) -> Path:
    """Make a folder for temporary files, and remove those of the same prefix whose makers were killed."""
    for left in Path(parent or tempfile.gettempdir()).glob(f"{prefix}*/{_MAKER}"):
        with suppress(OSError):  # another process removes it too, or it is another user's
            if left.parent.resolve() not in _KEPT and _is_left(left):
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
    _KEPT.add(folder)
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
        # A cluster beside it that looks for its clones may have opened the database, so that SQLite makes two files.
        for _ in range(2):
            shutil.rmtree(leaving, ignore_errors=True)
        if leaving.exists():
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
