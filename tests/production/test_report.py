"""The counts of uses in a home, and the report about them."""

import gc
import json
import os
import signal
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import MechanismType
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import LOST, LOST_PLACES, TESTED, Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.profiles import HsmType
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_text import lines
from bridge.production.report_words import VERDICTS
from bridge.store.disk.layout import set_strictness
from bridge.store.home.stored_counts import StoredCounts, clear_uses, read_uses
from support import forking
from support.cli.command import answer, refusal, run
from support.engine.samples import new_aes, new_pair
from support.paths import ROOT
from support.tampering import new_home
from support.users import log_in

P256 = Observation("sign", "EC secp256r1")
RSA = Observation("sign", "RSA 2048")


def run_program(home: Path, *findings: tuple[str, ...]) -> None:
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        public, private = new_pair(session)
        with ThreadPoolExecutor(4) as threads:
            signatures = list(threads.map(lambda _: session.sign(private, MechanismType.ECDSA, bytes(32)), range(200)))
        session.verify(public, MechanismType.ECDSA, bytes(32), signatures[0])
        session.check_use("sign", private, MechanismType.ECDSA, None, bytes(32))
        session.destroy(new_aes(session))
        for finding in findings:
            session.record_finding(*finding[:2], *map(place_in, finding[2:]))


def test_operations_are_counted_exactly_and_add_up_over_runs(home):
    run_program(home)
    gc.collect()
    run_program(home)
    assert {use: count for use, count in collect(home).items() if use.name != TESTED} == {
        P256: 400,
        Observation("verify", "EC secp256r1"): 2,
        Observation("generate", "EC secp256r1"): 2,
        Observation("generate", "AES"): 2,
        Observation("destroy"): 2,
        Observation("login"): 2,
    }
    assert {file.name for file in (home / "uses").iterdir()} == {"0", "0-keys"}


def test_a_killed_program_and_its_fork_lose_no_count(tmp_path):
    program = (
        "import os, pathlib, sys\n"
        "from bridge.store.home.stored_counts import StoredCounts\n"
        "uses = StoredCounts(pathlib.Path(sys.argv[1]))\n"
        "from bridge.engine.findings.observations import Observation\n"
        "uses.counter(Observation('before'))[0] += 1\n"
        "child = os.fork()\n"
        "uses.counter(Observation('parent' if child else 'child'))[0] += 2\n"
        "child and os.waitpid(child, 0)\n"
        "os.kill(os.getpid(), 9)\n"
    )
    assert forking.run(["-c", program, str(tmp_path)], dict(os.environ)).returncode == -signal.SIGKILL
    assert read_uses(tmp_path) == {Observation("before"): 1, Observation("parent"): 2, Observation("child"): 2}


def test_many_places_leave_room_for_every_row(tmp_path):
    with closing(StoredCounts(tmp_path)) as uses:
        for number in range(2000):
            uses.counter(Observation("hkdf", f"{number}\t\n", place_in("é" * 500 + str(number))))[0] += 1
        for name in (*FINDINGS, *"abcdefghijklmnop"):
            uses.counter(Observation(name, "detail", place_in("place")))[0] += 1
    found = Counter[str]()
    for use, count in read_uses(tmp_path).items():
        found[use.name] += count
    assert found.pop(LOST_PLACES) > 1000
    assert found == {**dict.fromkeys((*FINDINGS, *"abcdefghijklmnop"), 1), "hkdf": 2001}
    assert (tmp_path / "uses/0").stat().st_size <= (256 + 1024) * 1024  # the slots, and the whole text of each


def test_running_program_keeps_counting_after_a_clear(tmp_path):
    with closing(StoredCounts(tmp_path)) as uses:
        counter = uses.counter(Observation("sign"))
        counter[0] += 5
        clear_uses(tmp_path)
        assert not read_uses(tmp_path)
        counter[0] += 1
    assert read_uses(tmp_path) == {Observation("sign"): 1}


def test_counters_stay_valid_after_close(tmp_path):
    uses = StoredCounts(tmp_path)
    counter = uses.counter(Observation("sign"))
    uses.close()
    counter[0] += 1
    uses.counter(Observation("late"))[0] += 1
    assert read_uses(tmp_path) == {Observation("sign"): 1}


@pytest.mark.parametrize("content", [b"", b"\xff" * 1000, b"\x01" * 300_000])
def test_damaged_counts_do_not_stop_programs(home, content):
    (home / "uses").mkdir()
    (home / "uses/0").write_bytes(content)
    run_program(home)
    assert run(home, {}, "report").exit_code == 0


def test_programs_work_where_nothing_can_be_counted(home):
    (home / "uses").write_bytes(b"")
    run_program(home)
    assert collect(home) == {Observation(LOST): 1}


def test_the_report_names_row_evidence_and_place(home):
    run_program(home, ("ecdsa-p1363", "SHA256withECDSAinP1363Format", "A.b(A.java:7)"), ("hkdf", "", "\x1b[2J"))
    printed = run(home, {}, "report").stdout
    assert printed.startswith("hsmbridge: This would fail in production.\n\nAWS refuses\n  ecdsa-p1363\n")
    assert "    at A.b(A.java:7)\n    With AWS: NoSuchAlgorithmException.\n" in printed
    assert "    AWS documents this: https://" in printed
    assert "\n\nAWS may refuse\n  hkdf\n" in printed
    assert "    We infer this, and have not seen AWS do it" in printed
    assert "\x1b" not in printed
    (finding,) = answer(run(home, {}, "report", "--json"))["refused"]
    assert finding["details"] == ["SHA256withECDSAinP1363Format"]
    assert finding["source"].startswith("https://")


def test_check_fails_for_each_finding_and_for_no_run_at_all(home):
    assert run(home, {}, "report", "--check").exit_code == 3
    run_program(home, ("hkdf",))
    assert run(home, {}, "report", "--check").exit_code == 3
    assert run(home, {}, "report", "--fail-on", "fails").exit_code == 0
    run_program(home, ("keytool-ec",))
    assert run(home, {}, "report", "--fail-on", "fails").exit_code == 3
    assert run(home, {}, "report", "--clear").stdout == ""
    verdict, reason = run(home, {}, "report").stdout.splitlines()
    assert verdict == f"hsmbridge: {VERDICTS['empty']}"
    assert "or it has ended before it used a key" in reason


def test_there_is_no_report_of_a_folder_without_an_hsm(tmp_path):
    assert "There is no HSM in" in refusal(run(tmp_path, {}, "report", "--json"))


def test_status_mentions_the_report(home):
    assert "hsmbridge report" not in run(home, {}, "status").stdout
    run_program(home, ("keytool-ec",))
    assert "This would fail in production. `hsmbridge report" in run(home, {}, "status").stdout
    assert json.loads(run(home, {}, "status", "--json").stdout)["data"]["production"] == "fails"


def test_status_explains_the_strict_mode(home):
    set_strictness(home, Strictness.LIMITS)
    assert f"is strict. `hsmbridge strict off --home {home}` ends that" in run(home, {}, "status").stdout
    assert json.loads(run(home, {}, "status", "--json").stdout)["data"]["as-aws"] == "limits"


def test_an_hsm1_is_deprecated_and_slower(tmp_path):
    home = new_home(tmp_path / "home", hsm_type=HsmType.HSM1_MEDIUM)
    run_program(home)
    report = answer(run(home, {"HSMBRIDGE_RATE": "750"}, "report", "--json"))
    assert [each["row"] for each in report["deprecated"]] == ["hsm1"]
    assert report["hsms"] == 3


@pytest.mark.parametrize(
    ("row", "needed"),
    [
        ("clear-keys", ("any", "any")),
        ("hsm2m-only", ("hsm2m.medium", "any")),
        ("fips-ed25519", ("hsm2m.medium", "NON_FIPS")),
    ],
)
def test_the_type_and_the_mode_follow_from_the_rows(row, needed):
    report = report_of({Observation(row): 1, P256: 1})
    hsm_type, mode = needed
    assert report["hsm-type"] == hsm_type
    assert report["mode"] == mode
    assert report["verdict"] == "passes"


@pytest.mark.parametrize(
    ("use", "published"), [(RSA, {2000: 2, 3000: 3, 5000: 6}), (P256, {3000: 2, 4500: 3, 7000: 6})]
)
def test_the_number_of_hsms_is_that_of_awss_table(use, published):
    for rate, hsms in published.items():
        assert [report_of({use: 1}, each)["hsms"] for each in (1, rate, rate + 1)] == [2, hsms, hsms + 1]


def test_the_slowest_operation_counts_however_rare_it_was_in_the_test():
    uses = {P256: 10_000, Observation("decrypt", "RSA 4096"): 1, Observation("encrypt", "AES"): 5}
    report = report_of(uses, 3000)
    assert [(each.get("hsms"), each.get("evidence")) for each in report["operations"]] == [
        (2, "documented"),
        (None, None),
        (3, "inferred"),
    ]
    assert "3,000 requests a second take 3 HSMs" in "\n".join(lines(report))
    assert report_of(uses)["hsms"] is report_of({Observation("encrypt", "AES"): 5}, 3000)["hsms"] is None


def test_docs_contain_the_current_table(tmp_path):
    """Update the page with ``hsmbridge report --table``."""
    page = (ROOT / "docs/reference/findings.md").read_text()
    assert page[page.index("## JCE") :].strip() == run(tmp_path, {}, "report", "--table").stdout.strip()
