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
from bridge.production.report_file import observations_from_json
from bridge.production.report_file import observations_from_json as counted
from bridge.store.home.retired_uses import retire_uses
from bridge.store.home.stored_counts import StoredCounts, add_uses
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
    RunReport().publish(counted([REFUSED]))
    RunReport().publish(counted([SIGNED]))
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
    RunReport().publish(counted([REFUSED]))
    (classes / f"{name}.class").write_text(content)
    RunReport().publish(counted([SIGNED]))
    assert check(file) == code


def test_a_finding_outlasts_a_change_of_a_class_with_its_name_in_another_package(file, classes):
    other = classes.with_name("billing") / "Signer.class"
    other.parent.mkdir()
    other.write_text("first")
    RunReport().publish(counted([REFUSED]))
    other.write_text("second")
    RunReport().publish(counted([SIGNED]))
    assert check(file) == 3


@pytest.mark.parametrize(("name", "code"), [("Signer", 0), ("Other", 3)])
@pytest.mark.parametrize("program", ["keytool", "cloudhsm-cli key wrap", "a PKCS#11 call in java"])
def test_a_finding_of_a_program_ends_with_the_class_of_its_test(file, classes, name, code, program):
    RunReport().publish(counted([("keytool-ec", "", f"{program} from shop.Signer.signs", 1)]))
    (classes / f"{name}.class").write_text("second")
    RunReport().publish(counted([SIGNED]))
    assert check(file) == code


@pytest.mark.parametrize(("removed", "code"), [("Signer*", 0), ("*", 3)])
def test_a_finding_ends_with_its_class_but_not_with_a_clean_build(file, classes, removed, code):
    RunReport().publish(counted([REFUSED]))
    for path in classes.glob(removed):
        path.unlink()
    RunReport().publish(counted([SIGNED]))
    assert check(file) == code


def test_the_classes_may_be_in_a_jar(file, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_CLASS_PATH", "shop.jar")
    codes = []
    for content, row in (("first", REFUSED), ("first", SIGNED), ("second", SIGNED)):
        with zipfile.ZipFile("shop.jar", "w") as jar:
            jar.writestr("shop/Signer.class", content)
        RunReport().publish(counted([row]))
        codes.append(check(file))
    assert codes == [3, 3, 0]


def test_a_pass_is_outdated_by_other_contents_and_not_by_a_later_time(file, classes):
    RunReport().publish(counted([SIGNED]))
    os.utime(classes / "Other.class", (2**32, 2**32))
    assert check(file) == 0

    (classes / "Other.class").write_text("second")
    assert check(file) == 1


def test_the_operations_of_older_code_do_not_pass_a_run_that_uses_no_key(file, classes):
    RunReport().publish(counted([SIGNED]))
    (classes / "Other.class").write_text("second")
    RunReport().publish()
    assert json.loads(file.read_text())["verdict"] == "empty"


def test_a_killed_process_counts_until_the_code_changes(file, classes):
    RunReport()
    RunReport().publish(counted([SIGNED]))
    assert check(file) == 3

    (classes / "Other.class").write_text("second")
    RunReport().publish(counted([SIGNED]))
    assert check(file) == 0


def test_many_steps_take_few_parts_and_lose_nothing(file, classes):
    RunReport().publish(counted([REFUSED]))
    for _ in range(50):
        RunReport().publish(counted([SIGNED]))
    content = json.loads(file.read_text())
    assert len(content["parts"]) <= 34
    assert observations_from_json(content["uses"]) == observations_from_json([REFUSED, [*SIGNED[:3], 50]])


def test_named_runs_share_a_file_without_clearing_each_other(file, monkeypatch):
    for name, row in (("a", REFUSED), ("b", SIGNED), ("a", SIGNED)):
        monkeypatch.setenv("HSMBRIDGE_RUN", name)
        RunReport().publish(counted([row]))

    assert check(file, "--clear", HSMBRIDGE_RUN="b") == 0
    assert check(file, HSMBRIDGE_RUN="b") == 1
    assert check(file, "--clear", HSMBRIDGE_RUN="a") == 3
    assert not file.exists()


def test_a_file_of_release_0_5_is_judged_and_added_to(file):
    RunReport().publish()
    uses = [["hkdf is accepted: Rare", "", "", 1], ["fips-ed25519", FORBIDDEN, "", 1]]
    part = {"writer": "1 a#b", "run": "process 1", "program": "", "launch": "", "code": [], "written": 1}
    file.write_text(json.dumps(json.loads(file.read_text()) | {"parts": [{**part, "finished": True, "uses": uses}]}))
    RunReport().publish(counted([SIGNED]))
    assert check(file) == 3
    assert check(file, "--fail-on", "may-fail", "--expect", "fips-ed25519=A probe") == 0


def verdict(home, name, *options):
    return answer(run(home, {"HSMBRIDGE_RUN": name}, "report", "--json", *options))["verdict"]


def observe(home, name, *names):
    with closing(StoredCounts(home)) as uses:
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
    monkeypatch.setattr(
        "bridge.system.real_time.sleep",
        lambda _: add_uses(home, {Observation("gcm-iv-not-read", outcome="iv-read"): 1}),
    )
    assert verdict(home, "") == "passes"


@pytest.mark.parametrize(("changed", "code"), [("test_a.py", 0), ("shop.py", 0), ("test_b.py", 3)])
def test_a_finding_of_pytest_outlasts_changes_of_other_tests(file, changed, code):
    files = [file.with_name(name) for name in ("test_a.py", "test_b.py", "shop.py")]
    for each in files:
        each.write_text("first")
    RunReport(code=map(str, files)).publish(counted([("ecdsa-p1363", "", "test_a.py::test_signs", 1)]))
    file.with_name(changed).write_text("second")
    RunReport(code=map(str, files)).publish(counted([SIGNED]))
    assert check(file) == code


def test_a_home_keeps_few_runs_also_under_one_daemon(home):
    with closing(StoredCounts(home)) as uses:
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


@pytest.mark.parametrize("endpoint", ["localhost:9", "unix:/other.sock"])
def test_a_home_is_checked_only_on_request_while_the_variables_name_another_endpoint(home, endpoint):
    variables = {"HSMBRIDGE_ENDPOINT": endpoint}
    add_uses(home, {Observation("sign", "AES"): 1})
    assert f"add `--home {home}`" in refusal(run(home, variables, "report", "--check", "--json"))
    assert run(home, variables, "report", "--check", "--home", home).exit_code == 0


def check_both(home, file, *options, **variables):
    return run(home, {"HSMBRIDGE_REPORT": str(file), **variables}, "report", "--check", *options)


@pytest.mark.parametrize(
    ("in_home", "in_file", "code"),
    [
        ([SIGNED], None, 0),
        ([REFUSED], None, 3),
        ([], None, 3),
        ([SIGNED], [SIGNED], 0),
        ([SIGNED], [], 0),
        ([], [SIGNED], 3),
        ([], [REFUSED], 3),
        ([], [], 3),
        ([SIGNED], [REFUSED], 3),
        ([REFUSED], [SIGNED], 3),
    ],
)
def test_a_check_judges_the_home_and_the_file_of_the_variable(home, file, in_home, in_file, code):
    add_uses(home, counted(in_home))
    if in_file is not None:
        RunReport().publish(counted(in_file))

    result = check_both(home, file)

    assert result.exit_code == code
    assert str(home) in result.stderr
    assert str(file) in result.stderr


@pytest.mark.parametrize(("rows", "code"), [([SIGNED], 0), ([REFUSED], 3)])
def test_without_a_home_it_judges_the_file(file, rows, code):
    RunReport().publish(counted(rows))
    assert check_both(file.parent / "no home", file).exit_code == code


def test_without_a_home_and_a_file_it_is_refused(file):
    assert "There is no HSM in" in refusal(check_both(file.parent / "no home", file, "--json"))


@pytest.fixture
def passing_home(home):
    add_uses(home, counted([SIGNED]))
    return home


def test_a_named_home_is_judged_alone(passing_home, file):
    RunReport().publish(counted([REFUSED]))
    assert check_both(passing_home, file, "--home", passing_home).exit_code == 0


def test_a_passing_home_hides_no_unfinished_file(passing_home, file):
    RunReport()
    assert json.loads(check_both(passing_home, file, "--json").stdout)["data"]["verdict"] == "unfinished"


def test_a_passing_home_hides_no_damaged_file(passing_home, file):
    file.write_text('{"verdict": "fa')
    assert "cannot be read" in refusal(check_both(passing_home, file, "--json"))


def test_the_file_of_another_run_does_not_count_beside_a_home(passing_home, file, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_RUN", "1")
    RunReport().publish(counted([REFUSED]))

    assert check_both(passing_home, file, HSMBRIDGE_RUN="1").exit_code == 3
    assert check_both(passing_home, file, HSMBRIDGE_RUN="2").exit_code == 0


def test_tests_that_do_not_know_the_name_of_the_run_count_beside_a_home(passing_home, file):
    RunReport().publish(counted([REFUSED]))
    assert check_both(passing_home, file, HSMBRIDGE_RUN="1").exit_code == 3


@pytest.mark.parametrize(("changed", "code"), [("Signer", 0), ("Other", 3)])
def test_only_the_findings_of_unchanged_classes_count_beside_a_home(passing_home, file, classes, changed, code):
    RunReport().publish(counted([REFUSED]))
    (classes / f"{changed}.class").write_text("second")

    result = check_both(passing_home, file)

    assert result.exit_code == code
    assert "has changed since" in result.stderr


def test_a_check_of_both_clears_only_the_home(passing_home, file):
    RunReport().publish(counted([SIGNED]))

    assert check_both(passing_home, file, "--clear").exit_code == 0

    assert verdict(passing_home, "") == "empty"
    assert check(file) == 0


def pytest_with(results):
    """Begin a pytest whose tests have run with these rows."""
    report = RunReport()
    for test, rows in results.items():
        report.add_of_test(test, counted(rows))
        report.tests_run.add(test)
    return report


def test_equal_findings_of_two_tests_end_one_by_one(file):
    pytest_with({"first": [REFUSED], "second": [REFUSED]}).publish()

    pytest_with({"first": [SIGNED]}).publish()
    assert check(file) == 3

    pytest_with({"second": [SIGNED]}).publish()
    assert check(file) == 0


def test_a_test_replaces_its_results_in_parts_that_were_joined(file):
    pytest_with({"first": [REFUSED]}).publish()
    for number in range(40):
        pytest_with({f"other {number}": [SIGNED]}).publish()
    assert check(file) == 3

    pytest_with({"first": []}).publish()
    assert check(file) == 0


def test_two_commands_at_the_same_time_replace_nothing(file):
    first = pytest_with({"test": [REFUSED]})
    second = pytest_with({"test": [SIGNED]})

    first.publish()
    second.publish()

    assert check(file) == 3


def test_a_test_replaces_nothing_of_another_named_run(file, monkeypatch):
    for name, rows in {"1": [REFUSED], "2": [SIGNED]}.items():
        monkeypatch.setenv("HSMBRIDGE_RUN", name)
        pytest_with({"test": rows}).publish()

    assert check(file, HSMBRIDGE_RUN="1") == 3


@pytest.mark.parametrize("share", ["7:1", "0:0", "0", "0:x", "-1:1", 5])
def test_a_file_with_a_wrong_share_of_a_test_is_damaged(file, share):
    pytest_with({"test": [SIGNED]}).publish()
    content = json.loads(file.read_text())
    content["parts"][0]["tests"]["test"] = share
    file.write_text(json.dumps(content))

    assert "it is damaged" in refusal(run(file.parent / "no home", {}, "report", file, "--json"))
