"""The tree over TLS: its library beside SoftHSM2, and its cloudhsm-cli beside hsmbridge; fails if a limit is missed."""

import os
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median

from benchmarks.pkcs11 import Program, compile_signer, softhsm2_signer
from bridge.pkcs11 import build
from bridge.speed.measured_hsm import run_program
from support.client_trees import PIN, Cluster, Tree, running_cluster

_ROUNDS = 25
_LEAST_SHARES = {"ec": 0.3, "rsa": 1.0}  # of SoftHSM2's rate, with one thread
_LONGEST_COMMAND = 1.2  # times that of hsmbridge


def _signing_misses(tree: Tree, folder: Path) -> int:
    program = compile_signer(folder)
    missed = 0
    with softhsm2_signer(program, os.environ) as theirs:
        ours = Program(program, tree.module, PIN, tree.environment())
        for kind, limit in _LEAST_SHARES.items():
            rates = [(ours.rate(kind, 1), theirs.rate(kind, 1)) for _ in range(_ROUNDS)]
            own = median(one for one, _ in rates)
            ratio = own / median(other for _, other in rates)
            missed += ratio < limit
            print(
                f"{kind:4} over TLS: {own:.0f} a second, {ratio:.2f} of SoftHSM2's rate, at least {limit}", flush=True
            )
        ours.end()
    return missed


def _seconds(command: Sequence[str], environment: Mapping[str, str]) -> float:
    start = time.perf_counter()
    run_program(command, environment)
    return time.perf_counter() - start


def _command_misses(tree: Tree, cluster: Cluster) -> int:
    hsmbridge = str(Path(sys.executable).with_name("hsmbridge"))
    own = [f"{tree.root}/bin/cloudhsm-cli", "user", "list"]
    other = [hsmbridge, "user", "list", "--endpoint", cluster.address, "--hsm-ca-cert", str(cluster.ca)]
    times = [(_seconds(own, tree.environment()), _seconds(other, tree.environment())) for _ in range(_ROUNDS)]
    seconds = median(one for one, _ in times)
    ratio = seconds / median(other for _, other in times)
    print(f"cloudhsm-cli user list: {seconds:.2f} s, {ratio:.2f} of hsmbridge's time, at most {_LONGEST_COMMAND}")
    return ratio > _LONGEST_COMMAND


def main() -> int:
    """Measure, print, and return the exit code."""
    build.build()
    with tempfile.TemporaryDirectory() as name, running_cluster() as cluster:
        tree = Tree(Path(name, "cloudhsm"))
        tree.use(cluster)
        return min(_signing_misses(tree, Path(name)) + _command_misses(tree, cluster), 1)


if __name__ == "__main__":
    sys.exit(main())
