"""Results add up until somebody clears them, another named run begins, or the classes that caused them change."""

import json
import os
import shutil
import zipfile
from contextlib import closing

import pytest

from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FORBIDDEN
from bridge.locate.runs import KEPT_RUNS, RUN_VARIABLES
from bridge.production.collection import record_twin
from bridge.store.home.retired_uses import retire_uses
from bridge.store.home.use_counts import Uses, add_uses
from bridge.testing.run_report import RunReport
from support.cli.command import answer, refusal, run

SIGNED = ("sign", "EC secp256r1", "", 1)
REFUSED = ("ecdsa-p1363", "", "shop.Signer$1.sign(Signer.java:7) from signs(SignerTest.java:9)", 1)
CLASSES = ("Signer", "Signer$1", "SignerTest", "Other")


@pytest.fixture
def file(tmp_path, monkeypatch):
    for names in RUN_VARIABLES:
        monkeypatch.delenv(names[0], raising=False)
    monkeypatch.setenv("HSMBRIDGE_REPORT", str(tmp_path / "report.json"))
    monkeypatch.chdir(tmp_path)
    return tmp_path / "report.json"


@pytest.fixture
def classes(file):
    folder = file.parent / "target/classes/shop"
    folder.mkdir(parents=True)
    for name in CLASSES:
        (folder / f"{name}.class").write_text("first")
    return folder


def check(file, *options, **variables):
    return run(file.parent / "no home", variables, "report", "--check", file, *options).exit_code


def test_a_second_step_keeps_the_findings_of_the_first(file):
    RunReport().publish([REFUSED])
    RunReport().publish([SIGNED])
    assert check(file) == 3


@pytest.mark.parametrize(
    ("name", "content", "code"),
    [
        ("Signer", "second", 0),
        ("Signer$1", "second", 0),
        ("SignerTest", "second", 0),
        ("Signer", "first", 3),
        ("Other", "second", 3),
        ("New", "first", 3),
    ],
)
def test_a_finding_ends_only_with_the_contents_of_its_classes(file, classes, name, content, code):
    RunReport().publish([REFUSED])
    (classes / f"{name}.class").write_text(content)
    RunReport().publish([SIGNED])
    assert check(file) == code


def test_a_finding_outlasts_a_change_of_a_class_with_its_name_in_another_package(file, classes):
    other = classes.with_name("billing") / "Signer.class"
    other.parent.mkdir()
    other.write_text("first")
    RunReport().publish([REFUSED])
    other.write_text("second")
    RunReport().publish([SIGNED])
    assert check(file) == 3


@pytest.mark.parametrize(("removed", "code"), [("Signer*", 0), ("*", 3)])
def test_a_finding_ends_with_its_class_but_not_with_a_clean_build(file, classes, removed, code):
    RunReport().publish([REFUSED])
    for path in classes.glob(removed):
        path.unlink()
    RunReport().publish([SIGNED])
    assert check(file) == code


def test_the_classes_may_be_in_a_jar(file, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_CLASS_PATH", "shop.jar")
    codes = []
    for content, row in (("first", REFUSED), ("first", SIGNED), ("second", SIGNED)):
        with zipfile.ZipFile("shop.jar", "w") as jar:
            jar.writestr("shop/Signer.class", content)
        RunReport().publish([row])
        codes.append(check(file))
    assert codes == [3, 3, 0]


def test_a_pass_is_outdated_by_other_contents_and_not_by_a_later_time(file, classes):
    RunReport().publish([SIGNED])
    os.utime(classes / "Other.class", (2**32, 2**32))
    assert check(file) == 0

    (classes / "Other.class").write_text("second")
    assert check(file) == 1


def test_the_operations_of_older_code_do_not_pass_a_run_that_uses_no_key(file, classes):
    RunReport().publish([SIGNED])
    (classes / "Other.class").write_text("second")
    RunReport().publish([])
    assert json.loads(file.read_text())["verdict"] == "empty"


def test_a_killed_process_counts_until_the_code_changes(file, classes):
    RunReport()
    RunReport().publish([SIGNED])
    assert check(file) == 3

    (classes / "Other.class").write_text("second")
    RunReport().publish([SIGNED])
    assert check(file) == 0


def test_many_steps_take_few_parts_and_lose_nothing(file, classes):
    RunReport().publish([REFUSED])
    for _ in range(50):
        RunReport().publish([SIGNED])
    content = json.loads(file.read_text())
    assert len(content["parts"]) <= 34
    assert sorted(content["uses"]) == [list(REFUSED), [*SIGNED[:3], 50]]


def test_named_runs_share_a_file_without_clearing_each_other(file, monkeypatch):
    for name, row in (("a", REFUSED), ("b", SIGNED), ("a", SIGNED)):
        monkeypatch.setenv("HSMBRIDGE_RUN", name)
        RunReport().publish([row])

    assert check(file, "--clear", HSMBRIDGE_RUN="b") == 0
    assert check(file, HSMBRIDGE_RUN="b") == 1
    assert check(file, "--clear", HSMBRIDGE_RUN="a") == 3
    assert not file.exists()


def test_a_file_of_release_0_5_is_judged_and_added_to(file):
    RunReport().publish([])
    uses = [["hkdf is accepted: Rare", "", "", 1], ["fips-ed25519", FORBIDDEN, "", 1]]
    part = {"writer": "1 a#b", "run": "process 1", "program": "", "launch": "", "code": [], "written": 1}
    file.write_text(json.dumps(json.loads(file.read_text()) | {"parts": [{**part, "finished": True, "uses": uses}]}))
    RunReport().publish([SIGNED])
    assert check(file) == 3
    assert check(file, "--fail-on", "may-fail", "--expect", "fips-ed25519=A probe") == 0


def verdict(home, name, *options):
    return answer(run(home, {"HSMBRIDGE_RUN": name}, "report", "--json", *options))["verdict"]


def observe(home, name, *names):
    with closing(Uses(home)) as uses:
        for each in names:
            uses.of_run(f"HSMBRIDGE_RUN={name}" if name else "").add(Observation(each))


def test_a_named_run_neither_sees_nor_clears_the_findings_of_another(home):
    observe(home, "a", "ecdsa-p1363")
    observe(home, "b", "sign")
    assert verdict(home, "b", "--check", "--clear") == "passes"
    assert [verdict(home, name) for name in ("a", "b", "c", "")] == ["fails", "empty", "empty", "fails"]

    verdict(home, "", "--clear")
    assert verdict(home, "a") == "empty"


def test_a_finding_keeps_its_run_when_its_cluster_is_deleted(home):
    cluster = home / "clusters/cluster-gone"
    cluster.mkdir(parents=True)
    observe(cluster, "a", "ecdsa-p1363")
    record_twin(cluster)
    retire_uses(cluster)
    shutil.rmtree(cluster)
    assert verdict(home, "b") == "empty"
    verdict(home, "b", "--clear")
    assert verdict(home, "a") == "fails"


def test_a_named_run_says_that_it_leaves_out_another(home):
    observe(home, "b", "sign")
    assert run(home, {"HSMBRIDGE_RUN": "b"}, "report").stderr == ""
    observe(home, "a", "sign")
    assert "leaves out what other named runs" in run(home, {"HSMBRIDGE_RUN": "b"}, "report").stderr


def test_a_named_run_judges_and_clears_the_findings_of_programs_without_a_name(home):
    observe(home, "", "ecdsa-p1363")
    assert verdict(home, "a") == "fails"
    verdict(home, "a", "--clear")
    assert [verdict(home, name) for name in "ab"] == ["empty", "empty"]


def test_an_iv_that_a_running_program_is_about_to_read_is_not_lost(home, monkeypatch):
    add_uses(home, {Observation("gcm-iv-not-read"): 1, Observation("encrypt", "AES"): 1})
    assert verdict(home, "") == "fails"
    monkeypatch.setattr("time.sleep", lambda _: add_uses(home, {Observation("gcm-iv-not-read", outcome="iv-read"): 1}))
    assert verdict(home, "") == "passes"


@pytest.mark.parametrize(("changed", "code"), [("test_a.py", 0), ("shop.py", 0), ("test_b.py", 3)])
def test_a_finding_of_pytest_outlasts_changes_of_other_tests(file, changed, code):
    files = [file.with_name(name) for name in ("test_a.py", "test_b.py", "shop.py")]
    for each in files:
        each.write_text("first")
    RunReport(code=map(str, files)).publish([("ecdsa-p1363", "", "test_a.py::test_signs", 1)])
    file.with_name(changed).write_text("second")
    RunReport(code=map(str, files)).publish([SIGNED])
    assert check(file) == code


def test_a_home_keeps_few_runs_also_under_one_daemon(home):
    with closing(Uses(home)) as uses:
        for number in range(4 * KEPT_RUNS):
            uses.of_run(f"HSMBRIDGE_RUN={number}").add(Observation("ecdsa-p1363"))
            for path in (home / "uses").iterdir():  # the clock of a file system is coarse
                os.utime(path, (0, path.stat().st_mtime - 1))
    assert len(list((home / "uses").iterdir())) == KEPT_RUNS + 1
    assert verdict(home, str(3 * KEPT_RUNS)) == "fails"


def test_check_with_clear_judges_first(home):
    add_uses(home, {Observation("ecdsa-p1363"): 1})
    result = run(home, {}, "report", "--check", "--clear")
    assert result.exit_code == 3
    assert "ecdsa-p1363" in result.stdout
    assert verdict(home, "") == "empty"


def test_check_is_no_option_of_the_table(home):
    assert run(home, {}, "report", "--check", "--table").exit_code == 2


@pytest.mark.parametrize(
    "variables",
    [
        {"HSMBRIDGE_REPORT": "hsm.json"},
        {"HSMBRIDGE_ENDPOINT": "localhost:9"},
        {"HSMBRIDGE_ENDPOINT": "unix:/other.sock"},
    ],
    ids=str,
)
def test_a_home_is_checked_only_on_request_while_the_variables_name_something_else(home, variables):
    add_uses(home, {Observation("sign", "AES"): 1})
    assert f"add `--home {home}`" in refusal(run(home, variables, "report", "--check", "--json"))
    assert run(home, variables, "report", "--check", "--home", home).exit_code == 0
