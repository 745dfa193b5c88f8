"""Open the state of AWS's API in a home, and give a new one its strict mode."""

from __future__ import annotations

from pathlib import Path

from bridge.aws.core.records import Records
from bridge.aws.http.server_files import DATABASE, aws_folder, aws_path
from bridge.engine.findings.strict_mode import Strictness, new_cluster_strictness, stated_strictness
from bridge.store.disk.layout import has_hsm, home_strictness, set_strictness
from bridge.system.path_checks import exists


def state_strictness(home: Path) -> Strictness:
    """Return the strict mode of a default home's API, or the one that it will get.

    It starts as strict as the home's own HSM, or without one as a new cluster.
    """
    folder = aws_path(home)
    if exists(folder / DATABASE):
        return home_strictness(folder)
    if has_hsm(home):
        return stated_strictness() or home_strictness(home)
    return new_cluster_strictness()


def open_state(home: Path) -> Records:
    """Open the records of a default home, and create them if necessary. The caller must close them.

    Raises:
        HsmError: if the home cannot be written.
    """
    folder = aws_folder(home)
    if not exists(folder / DATABASE):
        set_strictness(folder, state_strictness(home))
    return Records(folder / DATABASE)
