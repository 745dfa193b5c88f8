"""All that a service does with an HSM, on a cluster with the default settings, beside SoftHSM2.

SoftHSM2 is called from C, its quickest way, because SunPKCS11 lacks some of the operations.
"""

from __future__ import annotations

import itertools
import math
import os
from contextlib import closing
from functools import partial
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import rsa

from benchmarks.pkcs11 import built_module, compiled_program
from benchmarks.processes import PROGRAMS, Repeater, compiled, hsmbridge, start_daemon
from benchmarks.tasks import Setup, Task, time_program, warmed_up
from bridge.cluster import Cluster
from bridge.engine import Role
from bridge.speed.measured_hsm import MeasuredHsm, add_keys, find_softhsm2, softhsm2_token
from bridge.speed.turns import Turn
from support.cli.command import ADMIN, ALICE, clean_environment
from support.jvm.runtime import JAVA, class_path

WAYS = ("socket", "in-process", "C")
PEER = "softhsm2, from C"

_MB = 1_000_000
OPERATIONS = {
    "envelope round trip": ("envelope", 1024),
    "generate AES": ("generate-aes", 0),
    "wrap": ("wrap", 0),
    "unwrap": ("unwrap", 0),
    "destroy": ("destroy", 0),
    "ECDH": ("ecdh", 0),
    "generate P-256": ("generate-p256", 0),
    "generate RSA-2048": ("generate-rsa", 0),
    "import AES": ("import-aes", 0),
    "import RSA-2048": ("import-rsa", 0),
    "generate persistent AES": ("generate-persistent-aes", 0),
    "generate persistent P-256": ("generate-persistent-p256", 0),
    "destroy persistent": ("destroy-persistent", 0),
    "find among 10 keys": ("find", 10),
    "find among 5,000 keys": ("find", 5000),
    "list 10 keys": ("list", 10),
    "list 5,000 keys": ("list", 5000),
    "read an attribute": ("attribute", 0),
    "log in again": ("login", 0),
    "32 random bytes": ("random", 32),
    "sign P-256": ("sign-p256", 32),
    "verify P-256": ("verify-p256", 32),
    "verify RSA-2048": ("verify-rsa", 32),
    "decrypt OAEP": ("decrypt-oaep", 32),
    "1 MB of AES-CBC": ("encrypt-cbc", _MB),
    "1 MB of AES-CTR": ("encrypt-ctr", _MB),
}
"""The operation and the size that the programs read. A key is a session key, unless the name says otherwise."""

_WITH_STORED_KEYS = ("find", "list")  # Their size is the number of persistent keys.
_PIN = f"{ALICE['HSM_USER']}:{ALICE['HSM_PASSWORD']}"
_WARM_UP_FACTOR = 15  # A JVM compiles for a second or more.
_RSA_PRIMES = 50  # They make over a thousand keys, so that no cache of checked keys helps.


def operation(name: str, way: str) -> tuple[Task, Task]:
    """Return an operation of :data:`OPERATIONS` by one of the :data:`WAYS`, and with SoftHSM2."""
    return Task(f"{name}, {way}", _prepare, (way, *OPERATIONS[name])), Task(PEER, _prepare, (PEER, *OPERATIONS[name]))


def command(*words: str) -> tuple[Task, Task]:
    """Return a command on a cluster of ten keys, and SoftHSM2's command that shows its token."""
    return Task(f"hsmbridge {' '.join(words)}", _prepare_command, words), Task("softhsm2-util", _prepare_softhsm2_util)


def _prepare(setup: Setup, way: str, operation: str, size: int) -> Turn:
    program = setup.once(_start, way, size if operation in _WITH_STORED_KEYS else 0)
    is_java = way not in ("C", PEER)
    program.seconds(operation, size, setup.seconds * (_WARM_UP_FACTOR if is_java else 1))
    return partial(program.seconds, operation, size, setup.seconds)


def _prepare_command(setup: Setup, *words: str) -> Turn:
    environment = setup.once(_new_cluster, 10).environment
    return warmed_up(partial(time_program, [*setup.installation.command, *words], environment))


def _prepare_softhsm2_util(setup: Setup) -> Turn:
    _, variables = setup.enter_context(softhsm2_token())
    return warmed_up(partial(time_program, ["softhsm2-util", "--show-slots"], {**os.environ, **variables}))


def _start(setup: Setup, way: str, keys: int) -> Repeater:
    folder = setup.once(_folder_with_rsa_keys)
    if way == PEER:
        _, variables = setup.enter_context(softhsm2_token())
        command = _in_c(setup, variables["SOFTHSM2_PIN"], find_softhsm2())
        return Repeater(setup, command, {**os.environ, **variables}, folder)

    hsm = _new_cluster(setup, keys)
    if way != "in-process":
        start_daemon(setup, hsm)

    # The programs log in themselves.
    environment = clean_environment(hsm.home, {"PIN": _PIN})
    if way == "C":
        return Repeater(setup, _in_c(setup, _PIN, setup.once(built_module)), environment, folder)

    classes = setup.once(compiled, PROGRAMS / "Service.java")
    java = [JAVA, "-cp", class_path(setup.installation.jar, classes)]
    if way == "in-process":
        java = [*setup.installation.command, "java", "-cp", classes]
    return Repeater(setup, [*java, "Service"], environment, folder)


def _in_c(setup: Setup, pin: str, library: Path) -> list[str]:
    return [str(setup.once(compiled_program, "service.c")), "--pin", pin, "--library", str(library)]


def _new_cluster(setup: Setup, keys: int) -> MeasuredHsm:
    home = setup.new_folder() / "home"
    hsm = MeasuredHsm(home, clean_environment(home, {**ALICE, **ADMIN}))
    hsmbridge(setup, hsm.environment, "init")

    with closing(Cluster(home, lambda: None)) as cluster, closing(cluster.open_session()) as session:
        session.login(Role.CRYPTO_USER, *hsm.credentials)
        add_keys(session, keys)
    return hsm


def _folder_with_rsa_keys(setup: Setup) -> Path:
    """Write the file that service.c describes. Keys share their primes, because generating them all takes minutes."""
    generated = [rsa.generate_private_key(65537, 2048).private_numbers() for _ in range(_RSA_PRIMES // 2)]
    primes = [prime for key in generated for prime in (key.p, key.q)]

    folder = setup.new_folder()
    with (folder / "rsa-keys").open("wb") as file:
        for p, q in itertools.combinations(primes, 2):
            d = pow(65537, -1, math.lcm(p - 1, q - 1))
            for number in (p * q, 65537, d, p, q, d % (p - 1), d % (q - 1), pow(q, -1, p)):
                length = (number.bit_length() + 7) // 8
                file.write(length.to_bytes(2) + number.to_bytes(length))
    return folder
