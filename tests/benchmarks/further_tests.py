"""What each further test costs. A test gets an HSM, generates a P-256 key, signs once, and ends.

A JVM or a pytest stays alive, and runs a batch of tests in each turn. A batch's time includes the work that its tests
leave to other processes, except after its last test.
"""

import json
import os
import shutil
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from benchmarks.processes import PROGRAMS, Repeater, compiled, environment_of_tests
from benchmarks.tasks import Setup, Task
from bridge.speed.measured_hsm import NotInstalled
from bridge.speed.turns import Turn
from support.examples.projects import libraries
from support.jvm.runtime import JAVA, class_path
from support.paths import TESTS

_WARM_UP_TESTS = 10
_SMALLEST_BATCH = 6
_WARM_UP_SIGNATURES = 1000


def write_twin(file: Path, keys: int) -> Path:
    """Describe keys of which a third are RSA-2048 private keys, a third P-256 private keys, and a third AES keys."""
    kinds = [
        {"key-type": "rsa", "class": "private-key", "modulus-size-bits": 2048, "public-exponent": "0x010001"},
        {"key-type": "ec", "class": "private-key", "curve": "secp256r1"},
        {"key-type": "aes", "class": "secret-key", "key-length-bytes": 32},
    ]
    listed = [{"attributes": {"label": f"key-{number}", "sign": True, **kinds[number % 3]}} for number in range(keys)]
    file.write_text(json.dumps({"matched_keys": listed}, indent=2))
    return file


def _batches(setup: Setup, command: Sequence[str], folder: Path, warm_up: int = _WARM_UP_TESTS) -> Turn:
    program = Repeater(setup, command, environment_of_tests(setup, folder), folder)

    def batch(size: int) -> float:
        return program.seconds(size) / size

    batch(1)  # The first test makes what later ones copy.
    return partial(batch, max(_SMALLEST_BATCH, round(setup.seconds / batch(warm_up))))


def _options(folder: Path, prefix: str, strict: bool, keys: int) -> list[str]:
    options = [f"{prefix}as-aws={str(strict).lower()}"]
    if keys:
        options.append(f"{prefix}twin={write_twin(folder / 'twin.json', keys)}")
    return options


def _java(setup: Setup, program: str) -> list[str]:
    classes = setup.once(compiled, PROGRAMS / f"{program}.java")
    return [str(JAVA), "-cp", class_path(setup.installation.jar, classes), program]


def _prepare_java(setup: Setup, strict: bool, keys: int) -> Turn:
    folder = setup.new_folder()
    return _batches(setup, [*_java(setup, "FurtherTests"), *_options(folder, "--", strict, keys)], folder)


def _prepare_pytest(setup: Setup, strict: bool, keys: int, test: str = "test_session") -> Turn:
    folder = setup.new_folder()
    shutil.copy(PROGRAMS / "further_tests.py", folder)
    (folder / "conftest.py").write_text("from further_tests import pytest_runtestloop\n")

    command = [*setup.installation.module("pytest"), "-qs", "-p", "no:cacheprovider", f"further_tests.py::{test}"]
    return _batches(setup, [*command, *_options(folder, "--cloudhsm-", strict, keys)], folder)


def _junit_class_path(setup: Setup) -> str:
    if not shutil.which("mvn"):
        raise NotInstalled("Maven", "`sudo apt-get install maven`")
    jars = libraries(TESTS / "junit/libraries/compiled", os.environ)

    sources = setup.installation.package.parent / "java/junit/src/main"
    extension = [file for file in sources.rglob("*.java") if not file.name.startswith("Spock")]
    classes = compiled(setup, *extension, *PROGRAMS.glob("Further*.java"), libraries=jars)
    return class_path(setup.installation.jar, classes, sources / "resources", *jars)


def _prepare_junit(setup: Setup, keys: int) -> Turn:
    folder = setup.new_folder()
    write_twin(folder / "twin.json", keys)
    test_class = "Twin" if keys else "Empty"
    return _batches(setup, [str(JAVA), "-cp", setup.once(_junit_class_path), "FurtherJUnitTests", test_class], folder)


def _prepare_signature(setup: Setup) -> Turn:
    return _batches(setup, [*_java(setup, "Signatures"), "--as-aws=false"], setup.new_folder(), _WARM_UP_SIGNATURES)


def further_test(way: str, keys: int = 0, *, strict: bool = False) -> Task:
    """Return a test with ``TemporaryHsm`` or ``pytest``, with a twin of this many keys."""
    prepare = {"TemporaryHsm": _prepare_java, "pytest": _prepare_pytest}[way]
    mode = ", strict" if strict else ""
    return Task(f"further test, {way}{mode}, {keys:,} keys", prepare, (strict, keys))


def with_fixture(name: str) -> Task:
    """Return a test of pytest with one of its fixtures. That of ``aws_endpoint`` creates a key in KMS."""
    test = {"cloudhsm": "test_session", "cloudhsm_provider": "test_provider", "aws_endpoint": "test_endpoint"}[name]
    return Task(f"further test, fixture {name}", _prepare_pytest, (True, 0, test))


def with_twin(way: str, keys: int, *, strict: bool = False) -> tuple[Task, Task]:
    """Return a test with a twin, and with an empty HSM."""
    return further_test(way, keys, strict=strict), further_test(way, strict=strict)._replace(name="empty HSM")


def junit_with_twin(keys: int) -> tuple[Task, Task]:
    """Return the same for ``@CloudHsmTest``. Each batch is one class, whose first test is not timed."""
    empty = Task("empty HSM", _prepare_junit, (0,))
    return Task(f"further test, @CloudHsmTest, {keys:,} keys", _prepare_junit, (keys,)), empty


SIGNATURE = Task("P-256 signature in a test", _prepare_signature)
