"""``hsmbridge fault``; tests/cluster covers the effects of faults."""

from support.cli.command import ALICE, answer, refusal, run


def test_faults_are_set_shown_and_cleared(home):
    assert answer(run(home, {}, "fault")) == {"faults": {}}
    ordered = answer(run(home, {}, "fault", "--busy", "--times", "1", "--slow", "2"))
    ((hsm, faults),) = ordered["faults"].items()
    assert hsm.startswith("hsm-")
    assert faults == {"address": "127.0.1.1", "slow": 2, "fail": "all", "code": "DEVICE_BUSY", "times": 1}
    assert answer(run(home, {}, "fault", "--hsm", hsm)) == ordered
    (listed,) = answer(run(home, {}, "cluster", "list"))["hsms"]
    assert listed["faults"] == {name: value for name, value in faults.items() if name != "address"}
    assert answer(run(home, {}, "fault", "--hsm", hsm, "--clear")) == {"faults": {}}


def test_faults_of_one_hsm_are_shown(home):
    other = answer(run(home, {}, "cluster", "add-hsm"))["hsm"]["address"]
    answer(run(home, {}, "fault", "--full"))
    ((_, faults),) = answer(run(home, {}, "fault", "--hsm", other))["faults"].items()
    assert faults == {"address": other, "full": True}
    assert "`hsmbridge cluster list`" in refusal(run(home, {}, "fault", "--hsm", "127.0.1.9"))


def test_contradicting_options_are_refused(home):
    assert "leave the other options out" in run(home, {}, "fault", "--clear", "--busy").stderr
    assert refusal(run(home, {}, "fault", "--percent", "5")).startswith("Say which operations fail: all, ")


def test_throttled_command_is_retried_unless_retries_are_off(home):
    once = ("fault", "--fail", "find", "--code", "DEVICE_BUSY", "--times", "1")
    assert run(home, {}, *once).exit_code == 0
    answer(run(home, ALICE, "key", "list"))
    answer(run(home, {}, "configure", "--default-retry-mode", "off"))
    assert run(home, {}, *once).exit_code == 0
    assert "`hsmbridge fault` ordered it" in refusal(run(home, ALICE, "key", "list"))
