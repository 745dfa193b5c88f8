"""``io.hsmbridge.testing`` in plain JVMs, with JUnit 4 and with TestNG. The Maven example covers JUnit 5."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from bridge.engine.findings.rules.table import RULES_BY_INTERFACE
from bridge.jvm import find_jdk, jar_path
from support import forking
from support.cli.command import ALICE
from support.examples.projects import libraries
from support.machine import TWIN, Machine
from support.needs import needs
from support.server.daemon import is_alive, sockets
from support.short_lived import QUICK_START, compile_java
from support.waiting import until
from testing.daemons import daemon_of

pytestmark = pytest.mark.programs

HERE = Path(__file__).parent
JAVA = str(find_jdk() / "bin" / "java")


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The compiled programs of ``java/``."""
    return compile_java(HERE / "java", tmp_path_factory.mktemp("classes"))


def java(machine: Machine, classpath: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a program to its end."""
    command = [JAVA, *QUICK_START, "-cp", classpath, *arguments]
    return subprocess.run(command, env=machine.environment, input="", capture_output=True, text=True)


def assert_only_reports(ran: subprocess.CompletedProcess[str]) -> None:
    """Assert that a program succeeded, with only one report on its standard error."""
    assert ran.returncode == 0, ran
    assert re.fullmatch(r"hsmbridge: [^\n]*\n(.*(for details|no program has run).*\n)?", ran.stderr, re.DOTALL), ran
    assert ran.stderr.count("hsmbridge: ") == 1


@dataclass(frozen=True)
class Holder:
    """A JVM that keeps an HSM."""

    process: subprocess.Popen[str]
    home: Path
    password: str


@pytest.fixture
def holder(machine: Machine, classes: Path) -> Iterator[Holder]:
    """A JVM that runs ``Hold``."""
    command = [JAVA, *QUICK_START, "-cp", f"{jar_path()}:{classes}", "Hold"]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=machine.environment, stdin=pipe, stdout=pipe, text=True, bufsize=1) as process:
        home, password = process.stdout.readline().split()
        yield Holder(process, Path(home), password)
        process.kill()


def content(path: Path) -> bytes:
    """Return the content of a file, or nothing if it is gone."""
    try:
        return path.read_bytes()
    except OSError:
        return b""


def test_the_password_is_in_no_file_and_no_command_line(machine, holder):
    files = [path for path in machine.temporary.rglob("*") if path.is_file()]
    assert holder.home / "hsm.db" in files
    command_lines = list(Path("/proc").glob("[0-9]*/cmdline"))
    assert b"Hold" in b"".join(map(content, command_lines))
    assert not [path for path in (*files, *command_lines) if holder.password.encode() in content(path)]


def test_a_killed_jvm_leaves_nothing_behind(holder):
    daemon = daemon_of(holder.home)
    assert is_alive(daemon)
    holder.process.kill()
    until(lambda: not is_alive(daemon), "the daemon has ended")


def test_a_closed_hsm_leaves_no_connection(holder):
    assert sockets(holder.process.pid) > 1
    holder.process.stdin.write("\n")
    assert holder.process.stdout.readline() == "gone\n"
    assert sockets(holder.process.pid) == 1  # the JDK's own, which it needs to close others


def test_closing_restores_providers_and_properties(machine, classes):
    ran = java(machine, f"{jar_path()}:{classes}", "Restore")
    assert_only_reports(ran)
    refused = "This JVM has a TemporaryHsm that is not closed: close it after each test, and run tests that have one in"
    assert ran.stdout == f"{refused} turn, or in several JVMs.\n" * 2


@pytest.mark.smoke
def test_a_key_goes_with_a_reset_and_a_provider_with_its_hsm(machine, classes):
    ran = java(machine, f"{jar_path()}:{classes}", "Outlive")
    before_reset, after_reset, after_close, in_next_hsm = ran.stdout.splitlines()

    assert before_reset.startswith("Key not found.")
    assert after_reset == "signed"
    assert "belong to the TemporaryHsm of an earlier test, which is closed" in after_close
    assert "was made through another provider instance" in in_next_hsm


def test_a_jvm_hosted_by_python_is_refused(machine, classes, home):
    environment = {**machine.environment, "HSMBRIDGE_HOME": str(home), **ALICE}
    ran = forking.run(["-m", "bridge.cli", "java", "-cp", str(classes), "Hold"], environment)
    assert ran.returncode == 1
    assert "Python hosts this JVM, and its programs use the HSM of the host" in ran.stderr


def test_a_missing_command_is_named(machine, classes):
    ran = java(machine, f"{jar_path()}:{classes}", "-Dhsmbridge.command=/nowhere/hsmbridge", "Hold")
    expected = "Cannot create an HSM: there is no program /nowhere/hsmbridge; -Dhsmbridge.command names it"
    assert expected in ran.stderr
    ran = java(machine, f"{jar_path()}:{classes}", "-Dhsmbridge.command=/bin/false", "Hold")
    assert "Cannot create an HSM: `hsmbridge temporary` ended" in ran.stderr


def test_drills_and_faults_reach_the_program(machine, classes):
    ran = java(machine, f"{jar_path()}:{classes}", "Drills")
    assert_only_reports(ran)
    expected = [
        "0/3 false true 0 [ProviderException] While an HSM was lost, 0 of 3 calls succeeded; afterwards the program",
        "0/3 false true 0 [ProviderException] While an HSM was lost and came back at a new address",
        "2/3 false true 0 [InternalException] While the HSMs were throttled",
        "The program never met the drill refuse-login: it did not log in.",
        "3/3 true true 0 [] After a restart",
        "0/5 false false 5 [FailedLoginException] While logins were refused, the program tried 5 logins in 5 calls",
        'java.lang.NumberFormatException: For input string: "zwölf',
        "the test's own",
        "InternalException: Unexpected error with the Provider: The HSM could not queue",
        "ProviderException: An HSM of the type hsm2m.medium holds at most 16,666",
        "ProviderException: The underlying Provider connection was lost: Communication",
        "ProviderException: The operation sign failed",
        "IllegalArgumentException: Cannot inject the fault: ",
        "done",
    ]
    for line, beginning in zip(ran.stdout.splitlines(), expected, strict=True):
        assert line.startswith(beginning)


def test_options_and_the_property_shape_the_hsm(machine, classes, tmp_path):
    path = f"{jar_path()}:{classes}"
    twin = tmp_path / "the bank's \\ #Schlüssel.json"
    twin.write_text(TWIN)
    ran = java(machine, path, "-Dhsmbridge.as.aws=false", "Shapes", "--twin", str(twin))
    assert ran.stdout.startswith("app false\n")
    assert "fips-triple-des" in ran.stdout
    assert ", at Shapes\n" in ran.stderr
    assert "hsmbridge twin: Crypto users: app (" in ran.stderr
    ran = java(machine, path, "Shapes", "--mode", "FIPS", "--fail-on", "never")
    assert re.match("alice true\n.*This HSM is in FIPS mode", ran.stdout), ran
    ran = java(machine, path, "Shapes", "--hsms", "many")
    assert re.match("Cannot create an HSM: .*'--hsms': 'many'", ran.stdout), ran
    assert ran.stderr == ""


def test_an_aws_endpoint_creates_an_active_cluster(machine, classes):
    machine.environment.pop("HSMBRIDGE_CONFIG")
    ran = java(machine, f"{jar_path()}:{classes}", "Aws")
    assert ran.stdout == "EC\nfalse\ntrue\nfalse\n"
    assert_only_reports(ran)
    assert re.search(r"generate +EC secp256r1", ran.stderr)


@pytest.fixture(scope="module")
def classpath(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The compiled tests in ``frameworks/``, with their libraries."""
    jars = libraries(HERE / "frameworks", os.environ)
    folder = compile_java(HERE / "frameworks", tmp_path_factory.mktemp("frameworks"), libraries=jars)
    return ":".join(map(str, [jar_path(), folder, *jars]))


@needs("mvn")
def test_a_finding_fails_lenient_junit_4_at_the_close_and_testng_at_the_call(machine, classpath, tmp_path):
    file = tmp_path / "report.json"
    machine.environment.update(HSMBRIDGE_REPORT=str(file), HSMBRIDGE_RATE="4000", HSMBRIDGE_AS_AWS="false")

    ran = java(machine, classpath, "org.junit.runner.JUnitCore", "ReceiptsTest")
    assert "Tests run: 3,  Failures: 1" in ran.stdout, ran
    assert "signsForTheBrowser(ReceiptsTest)\njava.lang.AssertionError: This would fail in production" in ran.stdout
    assert ran.stderr.startswith("hsmbridge: This would fail in production.\n\nAWS refuses\n  ecdsa-p1363: ")
    assert "at Receipts.forTheBrowser(Receipts.java:15) from signsForTheBrowser(ReceiptsTest.java:48)\n" in ran.stderr
    report = json.loads(file.read_text())
    found = [each for kind in ("refused", "may-be-refused", "limits", "needs", "notes") for each in report[kind]]
    # Two are about the machine that runs this, and a test asserts the third.
    (only,) = (each for each in found if each["row"] not in ("other-system", "other-jdk", "null-encoding"))
    assert only["row"] == "ecdsa-p1363"
    assert len(only["places"]) == 1
    assert report["hsms"] == 3

    del machine.environment["HSMBRIDGE_AS_AWS"]
    options = ("-d", str(tmp_path / "testng"), "-verbose", "2", "-testclass", "ReceiptsTest")
    options += ("-configfailurepolicy", "continue")
    ran = java(machine, classpath, "org.testng.TestNG", *options)
    assert re.search(r"FAILED: \S*signsForTheBrowser\s+java.security.NoSuchAlgorithmException", ran.stdout), ran
    assert "Total tests run: 3, Passes: 2, Failures: 1, Skips: 0" in ran.stdout
    assert [each["count"] for each in json.loads(file.read_text())["operations"] if each["operation"] == "sign"] == [3]


HABITS = {
    "searchesEachTime": "search-for-each-operation",
    "searchesByAttributesEachTime": "search-for-each-operation",
    "asksWhetherTheKeyExistsEachTime": "search-for-each-operation",
    "searchesInVainEachTime": "search-for-each-operation",
    "keepsItsOwnIvInOnePlace": "gcm-iv-not-read",
    "streamsHalfABlock": "swallowed-refusal",
    "readsThePublicKeyEachTime": "attributes-for-each-operation",
    "connectsEachTime": "connection-for-each-operation",
    "logsInEachTime": "login-for-each-operation",
    "keepsSessionKeys": "session-keys-never-destroyed",
    "keepsPublicKeys": "session-keys-never-destroyed",
    "keepsItsOwnIv": "gcm-iv-not-read",
    "readsTheIvTooEarly": "gcm-iv-not-read",
    "sharesASignature": "shared-by-threads",
    "sharesACipher": "shared-by-threads",
    "streamsTooMuch": "swallowed-refusal",
}
NO_HABITS = (
    "searchesEachKeyOnce",
    "searchesWhenItsCacheExpires",
    "destroysSessionKeysAtTheEnd",
    "letsTheJdkReadThePublicKey",
    "readsTheIvBack",
    "handsACipherOver",
    "streamsWhatFits",
)


def reports_of(ran: subprocess.CompletedProcess[str]) -> dict[str, str]:
    """Return the reports that a program has printed, by the line before each."""
    assert ran.returncode == 0, ran.stderr
    return dict(part.strip().split("\n", 1) for part in ran.stdout.split("=== ")[1:])


def test_closing_cleans_up_and_then_throws_the_findings_that_the_options_leave(machine, classes, tmp_path):
    machine.environment.pop("HSMBRIDGE_CONFIG")
    file = tmp_path / "team.properties"
    file.write_text("accept.ecdsa-p1363 = Only in tests\nfail-on = never")

    printed = reports_of(java(machine, f"{jar_path()}:{classes}", "Closing", str(file)))

    assert re.fullmatch(r'(?s)refused\n.*"--expect", "ecdsa-p1363@Closing=REASON"\nclean', printed["refused"])
    assert re.fullmatch(r'(?s)allowed\n.*"--accept", "ecdsa-p1363@Closing=REASON"\nclean', printed["lenient"])
    assert re.fullmatch(r"(?s).*\(gcm-iv-not-read\).*\nclean", printed["lost"])
    assert printed["accepted"] == printed["by file"] == "allowed\nclean"
    assert printed["expected"] == "refused\nclean"
    assert printed["never"] == printed["level by file"] == "clean"
    assert "(gcm-iv-not-read)" in printed["over file"]
    assert printed["asserted"] == "asserted\nclean"
    assert re.match(r"(?s)refused\n.*\(ecdsa-p1363\)", printed["aws"])
    assert printed["aws accepted"] == "allowed"


def habits_in(report: str) -> list[str]:
    return [row.name for row in RULES_BY_INTERFACE["habits"] if f"\n  {row.name}\n" in report]


def test_the_report_names_each_habit_with_its_place_and_is_short_without_one(machine, classes):
    del machine.environment["HSM_USER"]  # one of the programs logs in itself
    del machine.environment["HSM_PASSWORD"]
    machine.environment["HSMBRIDGE_AS_AWS"] = "false"  # the strict mode would end some at their first call
    reports = reports_of(java(machine, f"{jar_path()}:{classes}", "Habits", *HABITS, *NO_HABITS, "hearsOfTooMuch"))

    for program, row in HABITS.items():
        assert habits_in(reports[program]) == [row], program
        assert re.match("hsmbridge: This (may|would) fail", reports[program]), program
    assert re.search(r"\n    at Habits.searchesEachTime\(Habits.java:\d+\)\n", reports["searchesEachTime"])
    assert re.search(r"\n    at Habits.stream\(Habits.java:\d+\)\n", reports["streamsTooMuch"])
    assert [program for program, text in reports.items() if "  second-provider\n" in text] == ["connectsEachTime"]
    assert " 25 find" in reports["searchesEachTime"]
    assert " 25 find" in reports["searchesByAttributesEachTime"]

    assert habits_in(reports["hearsOfTooMuch"]) == []
    assert "\n  too-much-data\n" in reports["hearsOfTooMuch"]

    for program in NO_HABITS:
        assert reports[program].startswith("hsmbridge: Nothing was used that AWS is known to refuse."), program
        assert len(reports[program].splitlines()) <= 12, program


def test_the_strict_mode_does_not_let_a_stream_swallow_a_refusal(machine, classes):
    ran = java(machine, f"{jar_path()}:{classes}", "Habits", "streamsTooMuch")
    assert ran.returncode == 1
    assert "(swallowed-refusal, documented)" in ran.stderr


@needs("mvn")
def test_many_tests_that_each_search_once_are_no_habit_and_a_loop_in_one_test_is(machine, classpath):
    repeated = {"Junit5Repeated": 25, "Junit4Parameterized": 25, "TestngRepeated": 50}
    loops = {"Junit5Loop": 1, "Junit4Loop": 1, "TestngLoop": 1}
    reports = reports_of(java(machine, classpath, "ManyTests", *repeated, *loops))

    for name, passed in repeated.items():
        assert habits_in(reports[f"{name} {passed}"]) == [], name
    for name, passed in loops.items():
        assert habits_in(reports[f"{name} {passed}"]) == ["search-for-each-operation"], name


def test_twin_above_the_limit_is_refused(machine, classes, tmp_path):
    twin = tmp_path / "users.json"
    twin.write_text(json.dumps({"users": [{"username": f"user{number}"} for number in range(20_001)]}))

    ran = java(machine, f"{jar_path()}:{classes}", "Shapes", "--twin", str(twin))

    assert "A twin takes at most 20,000 users" in ran.stdout
