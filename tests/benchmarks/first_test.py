"""A first test: a new JVM that makes an HSM, signs and ends. It has no JUnit, whose start would hide differences."""

import os
import subprocess
import tempfile
from functools import partial
from pathlib import Path

from benchmarks.processes import PROGRAMS, compiled, environment_of_tests, hsmbridge
from benchmarks.program_benchmarks import keytool_list
from benchmarks.tasks import Setup, Task, time_program, warmed_up
from bridge.speed.turns import Turn
from runtime_builder.platforms import this_platform
from support.jvm.runtime import JAVA, class_path
from support.paths import TESTS

_FIRST_TEST = TESTS / "runtime/java/FirstTest.java"
_LOGIN = "mode = fips\nuser.orders = test-password\nenvironment-login = orders\n"


def _runtime(setup: Setup) -> Path:
    """Let Gradle build the checkout's runtime unless it is up to date, and return its jar."""
    checkout = setup.installation.package.parent
    gradle = [setup.installation.python, "java/gradle.py", "--no-daemon", "--quiet", "runtimeJars"]
    subprocess.run(gradle, cwd=checkout, stdin=subprocess.DEVNULL, check=True)

    *_, version = hsmbridge(setup, os.environ, "--version").split()
    return checkout / f"java/runtime/build/libs/hsmbridge-runtime-{version}-{this_platform().classifier}.jar"


def _run(setup: Setup, home_folder: Path, source: Path, *entries: Path) -> float:
    path = class_path(setup.once(compiled, source), setup.installation.jar, *entries)
    return time_program([str(JAVA), "-cp", path, source.stem], environment_of_tests(setup, home_folder))


def _prepare(setup: Setup, source: Path, *entries: Path) -> Turn:
    return warmed_up(partial(_run, setup, setup.new_folder(), source, *entries))


def _prepare_unpacked(setup: Setup) -> Turn:
    return _prepare(setup, _FIRST_TEST, setup.once(_runtime))


def _prepare_unpacking(setup: Setup) -> Turn:
    runtime = setup.once(_runtime)

    def turn() -> float:
        with tempfile.TemporaryDirectory() as folder:
            return _run(setup, Path(folder), _FIRST_TEST, runtime)

    return turn


def _prepare_with_file(setup: Setup, keys: str) -> Turn:
    resources = setup.new_folder()
    (resources / "hsmbridge.properties").write_text(_LOGIN + keys)
    return _prepare(setup, PROGRAMS / "FirstWithFile.java", resources)


def declaring(kind: str) -> Task:
    """Return a first test whose hsmbridge.properties declares three keys."""
    keys = "".join(f"key.{label} = {kind}\n" for label in "abc")
    return Task(f"first test, with three declared keys, {kind}", _prepare_with_file, (keys,))


PLAIN_JVM = keytool_list()[1]._replace(name="the JDK's keytool")
NO_KEYS = Task("no keys", _prepare_with_file, ("",))
INSTALLED = Task("installed command", _prepare, (_FIRST_TEST,))
UNPACKED = Task("first test, with the runtime unpacked", _prepare_unpacked)
UNPACKING = Task("first test, which unpacks the runtime", _prepare_unpacking)
