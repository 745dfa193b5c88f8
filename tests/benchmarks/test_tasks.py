"""The tasks of the benchmark ``provider``, each measured for a moment."""

import pytest

from benchmarks.checking import check
from benchmarks.operation_benchmarks import lookup
from benchmarks.program_benchmarks import jarsigner, keytool_list, opening, time_opening
from benchmarks.verdicts import Limit
from bridge.engine import HsmError
from bridge.speed.measured_hsm import measured_hsm
from bridge.speed.measurement import Effort
from bridge.speed.operations import MIB
from support.short_lived import QUICK_KEYSTORES, QUICK_START
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

ONCE = Effort(1, 0.005)


def test_opening_a_home_reports_keys_and_the_memory_of_the_child():
    ballast = bytearray(b"m") * (150 * MIB)
    with measured_hsm(keys=3) as hsm:
        opened = time_opening(hsm)
        assert opened.keys == 5
        assert 0 < opened.seconds < PATIENCE
        assert 10 < opened.memory < len(ballast) / MIB
        with pytest.raises(HsmError, match="Wrong password"):
            time_opening(hsm._replace(environment={**hsm.environment, "HSM_USER": "nobody"}))


def test_each_kind_of_limit_is_measured(monkeypatch):
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", " ".join([*QUICK_START, *QUICK_KEYSTORES]))
    limits = [Limit(*tasks) for tasks in (jarsigner(2), keytool_list(), lookup(3, 2), opening(3, 2))]

    rows = list(check(limits, ONCE))

    assert [row.value > 0 for row in rows] == [True] * 4
    assert rows[-1].note.endswith(" MiB of memory")
