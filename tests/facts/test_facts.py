"""The facts hold for hsmbridge, and the runner reports those that do not."""

import os
import re
from pathlib import Path

import pytest

from bridge.engine.findings.rules.table import FINDINGS
from bridge.twin.plan import plan_of
from facts.fact import Door, read
from facts.worker import NotStarted, Worker
from support.conformance import run
from support.docs.messages import quoted
from support.paths import ROOT
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

CAROL = {"HSM_USER": "carol", "HSM_PASSWORD": "correct-horse"}


def test_every_fact_holds(tmp_path: Path) -> None:
    output = run(tmp_path)

    assert "## Different" not in output
    assert "## Not settled" not in output
    assert re.findall(r"^\| (\w+) \| .* \| 0 \| 0 \| (\d+) \|$", output, re.MULTILINE) == [
        ("java", "1"),  # the client reads no keys in clear
        ("pkcs11", "0"),
        ("cli", "0"),
        ("aws", "0"),
    ]
    (note,) = plan_of([tmp_path / "facts.json"]).notes
    assert "measured against hsmbridge itself" in note
    quoted("CKR_TEMPLATE_INCOMPLETE").assert_in(read(ROOT / "tests/facts/pkcs11/rsa_key_without_exponent.c").prints)


def test_the_compatibility_page_agrees_with_the_facts() -> None:
    page = (ROOT / "docs/reference/jce.md").read_text(encoding="utf-8")
    rows = re.findall(r"^\|.*\| \[(\w+)\]\(\.\./\.\./(?!examples/)(.+\.(?:java|c))\) \|$", page, re.MULTILINE)
    assert {file: word for word, file in rows} == {file: read(ROOT / file).source for _, file in rows}
    errors = re.findall(r"^\| .* \| `(\w+)` \| (?:`(\w+)` )?\| \[\w+\]\(\.\./\.\./(.+\.java)\) \|$", page, re.MULTILINE)
    assert len(errors) > 5
    for *names, file in errors:
        assert any(name and name in read(ROOT / file).prints for name in names), file


@pytest.mark.parametrize("fact", sorted({rule.fact for rule in FINDINGS.values() if rule.fact}))
def test_the_fact_that_a_rule_names_exists(fact: str) -> None:
    door, _, file = fact.partition("/")

    assert (Door(door).folder / file).is_file()


def test_a_report_shows_differences_but_no_account_data(tmp_path: Path) -> None:
    command = tmp_path / "cloudhsm-cli"
    command.write_text('#!/bin/sh\necho "$CLOUDHSM_PIN, 10.1.2.3, 123456789012, /home/carol/x, hsm.example" >&2\n')
    command.chmod(0o700)
    report = run(tmp_path, "--cli", command, "--yes", "--pause", "0", code=1, **CAROL)
    assert "- seen: `SECRET, ADDRESS, ACCOUNT, x" in report
    assert "carol" not in report
    assert "correct-horse" not in report
    assert not re.search("carol|horse|10[.]1|example|fact-", (tmp_path / "facts.json").read_text())


def test_nothing_runs_against_a_real_cluster_without_consent(tmp_path: Path) -> None:
    assert "Nothing was run" in run(tmp_path, "--cli", "cloudhsm-cli", code=2, HSM_USER="carol", HSM_PASSWORD="x")
    assert "no conformance check aes_size:" in run(tmp_path, "--only", "aes_sizes", "aes_size", code=2)
    assert "is not on this machine" in run(tmp_path, "--endpoint", "http://192.0.2.1", code=2)


WORKER = """
echo ready
for name; do
    case $name in ends) echo "out of memory" >&2; exit 3;; waits) sleep 600;; esac
    printf "%s\\tseen\\n" $name
done
"""


def test_a_crash_does_not_stop_the_other_facts_but_a_time_out_does(tmp_path: Path) -> None:
    worker = Worker(["sh", "-c", WORKER, "worker"], os.environ, tmp_path)

    assert worker.run(["one", "ends", "two", "waits", "three"], 5) == {
        "one": "seen",
        "ends": "not settled: the program ended with code 3: out of memory",
        "two": "seen",
        "waits": "not settled: no answer in 5 seconds",
        "three": "not settled: not run",
    }
    assert worker.crashed == ["ends", "waits"]
    assert worker.failure == "no answer in 5 seconds"


def test_a_login_that_fails_is_not_repeated(tmp_path: Path) -> None:
    worker = Worker(["sh", "-c", "echo wrong password >&2; exit 1"], os.environ, tmp_path)
    with pytest.raises(NotStarted, match="wrong password"):
        worker.run(["one", "two"], PATIENCE)
