"""The client tree over TLS: its library, and its cloudhsm-cli."""

import os
from functools import partial
from pathlib import Path
from typing import NamedTuple

from benchmarks import pkcs11
from benchmarks.processes import Repeater, hsmbridge, start_server
from benchmarks.tasks import Setup, Task, time_program, warmed_up
from bridge.speed.turns import Turn
from support.cli.command import ADMIN, ALICE, clean_environment
from support.client_trees import LOGIN, PIN
from support.ports import free_port

# An application's machine has a login, but no home.
_ENVIRONMENT = {"PATH": os.defpath, "HOME": "/nonexistent", "AWS_EC2_METADATA_DISABLED": "true", **LOGIN}


class _Tree(NamedTuple):
    root: Path
    endpoint: str


def _install(setup: Setup) -> _Tree:
    setup.once(pkcs11.built_module)
    folder = setup.new_folder()
    environment = clean_environment(folder / "home", {**ALICE, **ADMIN})
    port = free_port()

    start_server(setup, environment, "aws", "--ready", "--hsm-ports", str(port))
    hsmbridge(setup, environment, "install-client", "--prefix", str(folder / "cloudhsm"), "--configure")
    return _Tree(folder / "cloudhsm", f"127.0.0.1:{port}")


def _start_signer(setup: Setup) -> Repeater:
    return pkcs11.start_signer(setup, setup.once(_install).root / "lib/libcloudhsm_pkcs11.so", PIN, _ENVIRONMENT)


def _prepare_cloudhsm_cli(setup: Setup) -> Turn:
    command = [f"{setup.once(_install).root}/bin/cloudhsm-cli", "user", "list"]
    return warmed_up(partial(time_program, command, _ENVIRONMENT))


def _prepare_hsmbridge(setup: Setup) -> Turn:
    tree = setup.once(_install)
    options = ["--endpoint", tree.endpoint, "--hsm-ca-cert", f"{tree.root}/etc/customerCA.crt"]
    return warmed_up(partial(time_program, [*setup.installation.command, "user", "list", *options], _ENVIRONMENT))


def signing(operation: str) -> tuple[Task, Task]:
    """Return a signature with the tree's library, and with SoftHSM2."""
    return pkcs11.signing(operation, way="C over TLS", start=_start_signer)


CLOUDHSM_CLI = Task("cloudhsm-cli user list", _prepare_cloudhsm_cli)
HSMBRIDGE = Task("hsmbridge user list", _prepare_hsmbridge)
