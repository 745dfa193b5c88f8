"""``hsmbridge report FILE``, and the rule that the file of an earlier run never decides."""

import json
import os
import subprocess
import sys

import pytest

from bridge.engine.findings.rules.table import FORBIDDEN
from bridge.locate.runs import RUN_VARIABLES
from bridge.production.report_file import observations_from_json as counted
from bridge.testing.run_report import RunReport
from bridge.text import MAX_FILE_BYTES
from support.cli.command import answer, refusal, run
from support.run_files import publish

pytestmark = pytest.mark.programs

SIGNED = ("sign", "EC secp256r1", "", 2)
REFUSED = ("ecdsa-p1363", "", "Signer.java:7", 1)
DOUBT = ("hkdf", "", "Keys.java:9", 1)

TEMPORARY = [sys.executable, "-m", "bridge.cli", "temporary"]
KILLED_CLIENT = """
import os, subprocess, sys

server = subprocess.Popen(sys.argv[1:], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
os.write(server.stdin.fileno(), b"used []\\n")
server.stdout.readline()
os._exit(9)
"""


@pytest.fixture
def file(tmp_path, monkeypatch):
    for names in RUN_VARIABLES:
        monkeypatch.delenv(names[0], raising=False)
    monkeypatch.setenv("HSMBRIDGE_REPORT", str(tmp_path / "report.json"))
    monkeypatch.chdir(tmp_path)
    return tmp_path / "report.json"


def report(file, *options, **variables):
    return run(file.parent / "no home", variables, "report", file, *options)


def verdict(file):
    return answer(report(file, "--json"))["verdict"]


@pytest.mark.parametrize(
    ("rows", "options", "code"),
    [
        ([SIGNED], ["--check"], 0),
        ([], ["--check"], 3),
        ([SIGNED, REFUSED], [], 0),
        ([SIGNED, REFUSED], ["--check"], 3),
        ([SIGNED, REFUSED], ["--check", "--format", "markdown"], 3),
        ([SIGNED, REFUSED], ["--check", "--accept", "ecdsa-p1363=Only in tests"], 0),
        ([SIGNED, DOUBT], ["--check"], 3),
        ([SIGNED, DOUBT], ["--fail-on", "fails"], 0),
        ([SIGNED, REFUSED], ["--fail-on", "fails"], 3),
        ([SIGNED, DOUBT], ["--fail-on", "may-fail"], 3),
        ([SIGNED, DOUBT], ["--fail-on", "never"], 0),
        ([], ["--fail-on", "never"], 3),
        ([SIGNED], ["--fail-on", "may-fail", "--rate", "900000"], 3),
        ([SIGNED], ["--fail-on", "may-fail", "--rate", "900000", "--accept", "too-few-hsms=Several clusters"], 0),
        ([SIGNED], ["--accept", "hkdf"], 1),
        ([SIGNED], ["--accept", "hkfd=A typo"], 1),
        ([SIGNED], ["--json", "--format", "markdown"], 2),
    ],
)
def test_the_exit_code(file, rows, options, code):
    publish(rows)
    assert report(file, *options).exit_code == code


def test_checking_twice_gives_the_same_answer_and_the_time(file):
    publish([SIGNED, REFUSED])
    first = report(file, "--check").output
    assert report(file, "--check").output == first
    assert f"  Written at {json.loads(file.read_text())['written']} by pytest.\n" in first


def test_the_rate_is_that_of_the_file_unless_it_is_given(file):
    publish([SIGNED], rate="4000")
    assert answer(report(file, "--format", "json"))["rate"] == 4000
    assert answer(report(file, "--json", "--rate", "5"))["rate"] == 5


def test_a_file_of_an_earlier_release_is_judged_by_its_uses(file):
    file.write_text(json.dumps({"verdict": "passes", "uses": [SIGNED, REFUSED, ("large-cipher", "", "", 1)]}))
    found = answer(report(file, "--json"))
    assert found["verdict"] == "fails"
    assert [each["operation"] for each in found["operations"]] == ["sign"]
    assert "those name no run" in refusal(report(file, "--check", "--json", HSMBRIDGE_RUN="1"))


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        (lambda file: file.unlink(), "No such file"),
        (lambda file: file.write_text(""), "it is empty"),
        (lambda file: os.truncate(file, 200), "it is not JSON"),
        (lambda file: os.truncate(file, MAX_FILE_BYTES + 1), "larger than 64 MiB"),
        (lambda file: file.write_text('{"verdict": "passes"}'), "it is not a report"),
        (lambda file: file.write_text("[" * 100_000), "nested"),
        (lambda file: file.write_text('{"verdict": "", "uses": [["sign", 1, "", 1]]}'), "damaged"),
        (lambda file: file.write_text('{"verdict": "", "uses": [["hkdf", "", "", -1]]}'), "damaged"),
        (lambda file: file.write_text('{"verdict": "", "uses": [], "rate": "9"}'), "damaged"),
        (lambda file: file.write_text(file.read_text().replace("hkdf", "new-row")), "newer release"),
    ],
)
def test_an_unreadable_file_is_refused(file, damage, message):
    publish([SIGNED, DOUBT])
    damage(file)
    assert message in refusal(report(file, "--json"))


def test_clear_deletes_a_report_and_no_other_file(file):
    publish([SIGNED])
    assert report(file, "--clear").exit_code == 0
    assert not file.exists()
    assert report(file, "--clear").exit_code == 0

    file.write_text("<project/>")
    assert "it is no report" in refusal(report(file, "--clear", "--json"))
    assert file.exists()


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_with_a_byte_order_mark_is_judged_and_cleared(file, encoding):
    publish([SIGNED, REFUSED])
    file.write_text(file.read_text(), encoding, newline="\r\n")
    assert report(file, "--check").exit_code == 3

    report(file, "--clear")
    assert not file.exists()


def test_clear_empties_the_report_behind_a_link(file):
    publish([SIGNED])
    link = file.with_name("link.json")
    link.symlink_to(file)
    report(link, "--clear")
    assert link.read_bytes() == b""


def test_markdown_begins_with_the_verdict_and_keeps_users_text_as_code(file):
    publish([SIGNED, DOUBT, ("ecdsa-p1363", "<b>", "`a` @all\n# b", 1)])
    text = report(file, "--format", "markdown", "--accept", "hkdf=[Rare](x)").output
    assert text.startswith("### hsmbridge: This would fail in production.\n")
    assert " (`<b>`). With AWS: " in text
    assert "  - At `` `a` @all\\n# b ``\n" in text
    assert "#### Accepted\n\n- **hkdf**: `[Rare](x)`\n  - At `Keys.java:9`\n" in text


def test_markdown_describes_a_need_only_if_the_hsm_has_refused_it(file):
    publish([SIGNED, ("fips-triple-des", FORBIDDEN, "", 1), ("fips-ed25519", "", "", 1)])
    text = report(file, "--format", "markdown").output
    assert text.startswith("### hsmbridge: This would fail in production.\n")
    assert "#### AWS refuses\n\n- **fips-triple-des**: The program generates" in text
    assert '`--expect "fips-triple-des=REASON"`' in text
    assert "#### Notes\n\n- **fips-ed25519**: Ed25519 needs NON_FIPS mode.\n" in text


@pytest.mark.parametrize("variable", [names[0] for names in RUN_VARIABLES])
def test_a_named_run_adds_up_and_the_next_starts_anew(file, monkeypatch, variable):
    monkeypatch.setenv(variable, "1")
    RunReport().publish(counted([REFUSED]))
    RunReport().publish(counted([SIGNED]))
    assert verdict(file) == "fails"

    monkeypatch.setenv(variable, "2")
    RunReport().publish(counted([SIGNED]))
    assert report(file, "--check", **{variable: "2"}).exit_code == 0


def test_the_pass_of_another_run_is_refused(file, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_RUN", "1")
    RunReport().publish(counted([SIGNED]))
    message = refusal(report(file, "--check", "--json", HSMBRIDGE_RUN="2"))
    assert "It is from HSMBRIDGE_RUN=1, but this run is HSMBRIDGE_RUN=2." in message

    summary = report(file, "--format", "markdown", HSMBRIDGE_RUN="2").output
    assert summary.startswith("### hsmbridge: This report is outdated.")


def test_a_process_that_is_still_working_is_never_erased(file, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_RUN", "1")
    slow = RunReport()
    monkeypatch.setenv("HSMBRIDGE_RUN", "2")
    RunReport().publish(counted([SIGNED]))
    assert answer(report(file, "--json", HSMBRIDGE_RUN="1"))["verdict"] == "unfinished"

    slow.publish(counted([REFUSED]))
    assert verdict(file) == "fails"


def test_a_second_report_of_one_process_counts_nothing_twice(file):
    writer = RunReport()
    writer.publish(counted([SIGNED]))
    writer.publish(counted([SIGNED]))
    assert counted(json.loads(file.read_text())["uses"]) == counted([SIGNED])


def test_the_end_of_the_input_writes_the_report(file):
    requests = f"--mode fips\nused {json.dumps([REFUSED])}\n"
    subprocess.run(TEMPORARY, input=requests, text=True, stdout=subprocess.PIPE, check=True)
    assert verdict(file) == "fails"


@pytest.mark.parametrize("script", [[], ["/bin/sh", "-c", '"$@"; true', "sh"]])
def test_a_killed_client_leaves_the_run_unfinished(file, monkeypatch, script):
    monkeypatch.setenv("HSMBRIDGE_RUN", "1")
    # This returns when the server has ended too, because they share the standard error.
    client = subprocess.run([sys.executable, "-c", KILLED_CLIENT, *script, *TEMPORARY], capture_output=True)
    assert client.stderr == b""

    RunReport().publish(counted([SIGNED]))
    assert verdict(file) == "unfinished"
    assert report(file, "--check").exit_code == 3

    monkeypatch.setenv("HSMBRIDGE_RUN", "2")
    RunReport().publish(counted([SIGNED]))
    assert verdict(file) == "passes"
