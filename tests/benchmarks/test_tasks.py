"""Real tasks, each measured for a moment, also with another installation."""

import shutil

import pytest

from benchmarks import service
from benchmarks.checking import check
from benchmarks.heavy_work import slowest_signature
from benchmarks.installation import THIS, Installation
from benchmarks.operation_benchmarks import lookup, operation
from benchmarks.program_benchmarks import jarsigner, keytool_list, opening, time_opening
from benchmarks.tasks import Setup, new_hsm
from benchmarks.verdicts import Limit
from bridge.engine import HsmError
from bridge.speed.measurement import Effort
from bridge.speed.operations import MIB, Case
from support.short_lived import QUICK_KEYSTORES, QUICK_START
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

ONCE = Effort(1, 0.005)


def test_opening_a_home_reports_keys_and_the_memory_of_the_child():
    ballast = bytearray(b"m") * (150 * MIB)
    with Setup(ONCE.seconds) as setup:
        hsm = new_hsm(setup, 3)
        opened = time_opening(setup, hsm)
        assert opened.keys == 5
        assert 0 < opened.seconds < PATIENCE
        assert 10 < opened.memory < len(ballast) / MIB
        with pytest.raises(HsmError, match="Wrong password"):
            time_opening(setup, hsm._replace(environment={**hsm.environment, "HSM_USER": "nobody"}))


def test_each_kind_of_limit_is_measured(monkeypatch):
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", " ".join([*QUICK_START, *QUICK_KEYSTORES]))
    limits = [Limit(*tasks) for tasks in (jarsigner(2), keytool_list(), lookup(3, 2), opening(3, 2))]

    rows = list(check(limits, ONCE))

    assert [row.value > 0 for row in rows] == [True] * 4
    assert rows[-1].note.endswith(" MiB of memory")


@pytest.mark.parametrize("way", service.WAYS)
def test_each_operation_of_a_service_is_measured(way, monkeypatch):
    monkeypatch.setattr(service, "_RSA_PRIMES", 2)
    names = [name for name in service.OPERATIONS if "5,000" not in name]

    with Setup(0) as setup:
        seconds = [service.operation(name, way)[0].turn(setup)() for name in names]

    assert all(0 < each < PATIENCE for each in seconds)


@pytest.fixture
def other_installation(tmp_path):
    """An installation with copies of the jars, whose Python writes its arguments to the file ``calls``."""
    python = tmp_path / "python"
    python.write_text(f'#!/bin/sh\necho "$@" >> {tmp_path}/calls\nexec {THIS.python} "$@"\n')
    python.chmod(0o755)

    other = Installation(python, tmp_path / "bridge")
    for jar, copy in ((THIS.jar, other.jar), (THIS.speed_jar, other.speed_jar)):
        copy.parent.mkdir(parents=True)
        shutil.copy(jar, copy)
    return other


def run_once(task, installation):
    """Return the arguments of each Python that the task has started from the installation."""
    with Setup(ONCE.seconds, installation) as setup:
        assert task.turn(setup)() > 0
    return installation.python.with_name("calls").read_text().splitlines()


def test_an_installation_hosts_its_own_jvm(other_installation):
    ours, _ = operation(Case("p256-sign", 32), "in-process", "jdk")

    (call,) = run_once(ours, other_installation)

    assert f"bridge.cli java -cp {other_installation.speed_jar} " in call


def test_an_installation_starts_and_stops_its_own_daemon(other_installation):
    ours, _ = operation(Case("p256-sign", 32), "socket", "jdk")

    start, stop = run_once(ours, other_installation)

    assert "bridge.cli serve --idle-exit" in start
    assert "bridge.cli serve --stop" in stop


def test_heavy_work_uses_the_client_of_the_daemons_installation(other_installation):
    ours, _ = slowest_signature("4 are refused")

    _start, clients, _stop = run_once(ours, other_installation)

    assert clients.endswith("heavy_clients.py")
