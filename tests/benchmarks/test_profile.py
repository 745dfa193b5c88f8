"""``make profile``: its options and arithmetic with made-up times, and its real layers for a moment."""

import json
from unittest.mock import ANY, Mock

import pytest
from click.testing import CliRunner, Result

from benchmarks import profiling
from benchmarks.profile_command import profile
from benchmarks.tasks import Setup, new_hsm
from bridge.speed.measured_hsm import logged_in
from bridge.speed.measurement import Effort
from bridge.speed.operations import TRANSPORTS, Case
from support.short_lived import QUICK_START

ONCE = Effort(1, 0.005)
LAYERS = ["OpenSSL", "engine", "border", "Java"]


def run(arguments: str) -> Result:
    return CliRunner().invoke(profile, arguments, catch_exceptions=False)


@pytest.fixture(scope="module")
def session_and_jvms():
    with Setup(ONCE.seconds) as setup:
        hsm = new_hsm(setup)
        hsm = hsm._replace(environment={**hsm.environment, "JAVA_TOOL_OPTIONS": " ".join(QUICK_START)})
        jvms = profiling.start_jvms(setup, hsm, TRANSPORTS)
        with logged_in(hsm) as session:
            yield session, jvms


def test_a_profile_shows_the_time_that_each_layer_adds(monkeypatch):
    times = {"OpenSSL": [27, 54, 27], "engine": [31, 58, 90], "socket engine": [80, 107, 80], "socket": [85, 112, 9]}
    measure = Mock(return_value=[profiling.Profile("socket", profiling._layer_times(times, "socket"))])
    monkeypatch.setattr(profiling, "profile", measure)

    lines = run("aes256-gcm --size 64 --seconds 0.5 --transport socket").stdout.splitlines()

    measure.assert_called_once_with(Case("aes256-gcm", 64), ("socket",), Effort(5, 0.5), ANY)
    shown = [" ".join(line.partition(" µs")[0].split()) for line in lines[2:]]
    assert shown == ["Java 5.0", "border 49.0", "engine 4.0", "OpenSSL 27.0", "in all 85.0"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("p256-sign --size 9", "The engine signs only a digest"),
        ("aes256-gcm --size 1,2", "'1,2' is not a valid integer"),
        ("aes256-cbc --size 100", "aes256-cbc needs whole blocks"),
        ("find-label", "'find-label' is not one of"),
    ],
)
def test_wrong_usage_is_refused(arguments, message):
    result = run(arguments)

    assert message in result.stderr
    assert result.exit_code == 2


@pytest.mark.programs
@pytest.mark.parametrize("operation", profiling.PROFILED)
def test_a_profile_has_all_layers(session_and_jvms, operation):
    case = Case(operation, 64)

    profiles = profiling.profile_layers(case, *session_and_jvms, ONCE, Mock())

    for transport in TRANSPORTS:
        layers = profiling.as_json(case, profiles)["profile"][transport]
        assert list(layers) == LAYERS
        assert any(layers.values())


@pytest.mark.programs
def test_a_profile_starts_its_own_contenders():
    found = json.loads(run("aes256-gcm --transport in-process --rounds 1 --seconds 0.05 --json").stdout)

    assert list(found["profile"]) == ["in-process"]
    assert list(found["profile"]["in-process"]) == LAYERS
