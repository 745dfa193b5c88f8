"""How the processor time of commands and KMS calls grows with ten times as many keys, users or HSMs.

Each is common work that returns no more data and writes to no more HSMs in the larger cluster. A command is measured
from start to end, a call in the server only.
"""

import resource
import time
from contextlib import closing
from dataclasses import replace
from typing import NamedTuple

from benchmarks.kms import Kms, start_kms
from benchmarks.processes import hsmbridge
from benchmarks.tasks import Setup, Task, new_hsm, warmed_up
from bridge.aws.request_filter import RATE
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Role
from bridge.speed.measured_hsm import MeasuredHsm
from bridge.speed.turns import Turn
from bridge.store import open_home

_CALLS_IN_A_TURN = 20
_PAGE = 100
_ONE = ("--filter", "attr.label=key-7")

COMMANDS = {
    "key list": _ONE,
    "key generate-symmetric": ("aes", "--label", "new", "--key-length-bytes", "32"),
    "key set-attribute": (*_ONE, "--name", "encrypt", "--value", "true"),
    "cluster hsm-info": (),
}

# Each name begins with the operation. Its function returns the input for a key.
CALLS = {
    "ListKeys": lambda _: {"Limit": _PAGE},
    "ListAliases": lambda _: {"Limit": _PAGE},
    "ListAliases of one key": lambda key: {"KeyId": key},
    "ListGrants": lambda key: {"KeyId": key},
    "Encrypt": lambda _: {"KeyId": "alias/a7", "Plaintext": "dGV4dA=="},
    "CreateKey": lambda _: {},
}


def _with_users(setup: Setup, number: int) -> MeasuredHsm:
    place = new_hsm(setup, _PAGE)
    with closing(open_home(place.home)) as hsm:
        (known,) = (user for user in hsm.users() if user.role is Role.CRYPTO_USER)
        with hsm.transaction() as transaction:
            for each in range(number):
                transaction.put(replace(known, name=f"user{each}", number=100 + each))
    return place


def _with_hsms(setup: Setup, number: int) -> MeasuredHsm:
    place = new_hsm(setup, _PAGE)
    with closing(Cluster(place.home)) as cluster:
        while len(hsm_lifecycle.members(cluster)) < number:
            hsm_lifecycle.add(cluster)
    return place


def _prepare_command(setup: Setup, name: str, number: int, things: str) -> Turn:
    make = {"keys": new_hsm, "users": _with_users, "HSMs": _with_hsms}[things]
    place = setup.once(make, number)
    user, password = place.credentials
    environment = {**place.environment, "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"{user}:{password.decode()}"}

    def turn() -> float:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        hsmbridge(setup, environment, *name.split(), *COMMANDS[name])
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    return turn


class _Server(NamedTuple):
    kms: Kms
    pid: int
    first_key: str

    def processor_seconds(self) -> float:
        """Read the clock that clock_getcpuclockid(3) returns on Linux. It also counts threads that have ended."""
        return time.clock_gettime(~self.pid << 3 | 2)


def _with_kms_keys(setup: Setup, number: int) -> _Server:
    home = setup.new_folder() / "home"
    kms = start_kms(setup, home)
    with kms.connect() as connection:
        keys = [kms.create_key(connection) for _ in range(number)]
        for each, key in enumerate(keys):
            kms.signed("CreateAlias", {"AliasName": f"alias/a{each}", "TargetKeyId": key})(connection)
            time.sleep(1 / RATE)  # On a fast machine, the server would throttle.
    return _Server(kms, int((home / "aws/serve.lock").read_text()), keys[0])


def _prepare_call(setup: Setup, name: str, keys: int) -> Turn:
    server = setup.once(_with_kms_keys, keys)
    operation, *_ = name.split()

    def turn() -> float:
        send = server.kms.signed(operation, CALLS[name](server.first_key))
        with server.kms.connect() as connection:
            before = server.processor_seconds()
            for _ in range(_CALLS_IN_A_TURN):
                send(connection)
            return (server.processor_seconds() - before) / _CALLS_IN_A_TURN

    return warmed_up(turn)


def command(name: str, number: int, things: str) -> tuple[Task, Task]:
    """Return a command with this many ``keys``, ``users`` or ``HSMs``, and with a tenth of them."""
    return (
        Task(f"{name}, with {number:,} {things}", _prepare_command, (name, number, things)),
        Task(f"with {number // 10:,}", _prepare_command, (name, number // 10, things)),
    )


def call(name: str, keys: int) -> tuple[Task, Task]:
    """Return a call with this many KMS keys, each with an alias, and with a tenth of them."""
    return (
        Task(f"{name}, with {keys:,} KMS keys", _prepare_call, (name, keys)),
        Task(f"with {keys // 10:,}", _prepare_call, (name, keys // 10)),
    )
