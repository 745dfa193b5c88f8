"""Signatures of C programs: the module beside SoftHSM2, in turns; fails if a limit is missed."""

import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from bridge.pkcs11 import build
from bridge.speed.measured_hsm import COMMAND, measured_hsm, softhsm2_token
from support.pkcs11.module import PROGRAMS

_ROUNDS = 25
_SECONDS = 0.2
# The minimum share of SoftHSM2's rate, by key and threads.
_LIMITS = {("ec", 1): 0.65, ("ec", 8): 0.45, ("rsa", 1): 1.25, ("rsa", 8): 1.3}


class Program:
    """A process that signs."""

    def __init__(self, program: Path, library: Path | str, pin: str, environment: Mapping[str, str]) -> None:
        command = [str(program), "--pin", pin, "--library", str(library)]
        self._process = subprocess.Popen(
            command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )

    def rate(self, kind: str, threads: int) -> float:
        """Return its signatures per second."""
        print(kind, threads, _SECONDS, file=self._process.stdin, flush=True)
        return float(self._process.stdout.readline())

    def end(self) -> None:
        self._process.communicate()


def compile_signer(folder: Path) -> Path:
    program = folder / "speed"
    source = Path(__file__).parent / "programs/speed.c"
    compiler = build.compiler() or ["cc"]
    headers = [f"-I{build.HEADERS}", f"-I{PROGRAMS}"]
    subprocess.run([*compiler, "-O2", *headers, source, "-o", program, "-ldl", "-pthread"], check=True)
    return program


@contextmanager
def softhsm2_signer(program: Path, environment: Mapping[str, str]) -> Iterator[Program]:
    with softhsm2_token() as (settings, variables):
        library = next(line.split(" = ")[1] for line in settings.read_text().splitlines() if line.startswith("library"))
        signer = Program(program, library, variables["SOFTHSM2_PIN"], {**environment, **variables})
        yield signer
        signer.end()


def main() -> int:
    """Measure, print, and return the exit code."""
    missed = 0
    with tempfile.TemporaryDirectory() as folder, measured_hsm() as hsm:
        program = compile_signer(Path(folder))
        subprocess.run([*COMMAND, "serve"], env=hsm.environment, check=True, stdout=subprocess.DEVNULL)
        user, password = hsm.credentials
        with softhsm2_signer(program, hsm.environment) as theirs:
            ours = Program(program, build.build(), f"{user}:{password.decode()}", hsm.environment)
            for (kind, threads), limit in _LIMITS.items():
                rates = [(ours.rate(kind, threads), theirs.rate(kind, threads)) for _ in range(_ROUNDS)]
                ratio = median(one for one, _ in rates) / median(other for _, other in rates)
                missed += ratio < limit
                print(f"{kind:4} {threads} threads: {ratio:.2f} of SoftHSM2's rate, at least {limit}", flush=True)
            ours.end()
        subprocess.run([*COMMAND, "serve", "--stop"], env=hsm.environment, check=True, stdout=subprocess.DEVNULL)
    return min(missed, 1)


if __name__ == "__main__":
    sys.exit(main())
