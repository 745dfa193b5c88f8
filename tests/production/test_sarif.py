"""The report in SARIF: each finding at its line in the repository."""

import json
import sys
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import FAILED, Observation, Outcome
from bridge.engine.findings.places import NOWHERE, Frame, Place
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.declarations import Declarations
from bridge.production.report import report_of
from bridge.production.report_file import observations_as_json, observations_from_json
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_sarif import sarif_text
from bridge.production.report_text import lines
from bridge.testing.run_report import RunReport
from support.ci_logs import commands_in
from support.cli.command import run
from support.sarif import positions, records, valid_run

SIGNED = {Observation("sign", "RSA 2048"): 1}
SIGNER = "core/src/main/java/shop/Signer.java"
SIGNER_TEST = "core/src/test/java/shop/SignerTest.java"
OWN = Frame("shop.Signer$1", "sign", "Signer.java", 7)
LIBRARY = Frame("org.acme.Signer", "sign", "Signer.java", 80)

FILES = {
    "pom.xml": "",
    "a/pom.xml": "",
    SIGNER: "/* package other; */\npackage shop;\n",
    SIGNER_TEST: "package shop;\r\n\r\nclass SignerTest {\r\n  @Test\r\n  void signs() {}\r\n}\r\n",
    "a/src/main/java/bank/Signer.java": "package bank;\n",
    "core/target/delombok/shop/Signer.java": "package shop;\n",
    "core/src/main/kotlin/two words/Schlüssel.kt": "\ufeffpackage shop.keys\n",
    "hsmbridge/.git": "",
    "hsmbridge/Signer.java": "package shop;\n",
    "py/tests/test_a.py": "def test_b(): ...\nclass TestC:\n    def test_b(self): ...\n",
}


@pytest.fixture
def repository(tmp_path, monkeypatch):
    root = tmp_path / "shop"
    (root / ".git").mkdir(parents=True)
    for name, text in FILES.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(text.encode())
    monkeypatch.chdir(root / "core")
    return root


def sarif_of(observations, folder):
    return sarif_text(report_of(observations), folder)


@pytest.mark.parametrize(
    ("place", "file", "line"),
    [
        (Place(OWN), SIGNER, 7),
        (Place(OWN, LIBRARY), SIGNER, 7),
        (Place(library=LIBRARY, key_origin=Place(OWN)), SIGNER, 7),
        (Place(Frame("bank.Signer", "sign", "Signer.java", 2)), "a/src/main/java/bank/Signer.java", 2),
        (Place(Frame("shop.keys.KeysKt", "f", "Schlüssel.kt", 3)), "core/src/main/kotlin/two words/Schlüssel.kt", 3),
        (Place(LIBRARY, outer=Frame("shop.SignerTest", "signs", "SignerTest.java", 5)), SIGNER_TEST, 5),
        (place_in("org.acme.Jwt.sign(Jwt.java:1), called from signs(SignerTest.java:4)"), SIGNER_TEST, 4),
        (Place(program="keytool", test="shop.SignerTest.signs"), SIGNER_TEST, 5),
        (Place(test="shop.SignerTest"), SIGNER_TEST, 3),
        (Place(test="tests/test_a.py::TestC::test_b[x::y]"), "py/tests/test_a.py", 3),
        (Place(library=LIBRARY), "pom.xml", 1),
        (Place(Frame("shop.Gone", "f", "../../../etc/passwd", 1)), "pom.xml", 1),
        (NOWHERE, "pom.xml", 1),
    ],
)
def test_a_finding_stands_at_its_line(repository, place, file, line):
    sarif = sarif_of({Observation("hkdf", "", place): 1}, repository / "core")

    assert positions(sarif) == [("hkdf", file, line)]


def test_each_finding_has_its_level_its_remedy_and_its_source(repository):
    observations = {Observation(name, "", Place(OWN)): 1 for name in FINDINGS}
    found = {each["Code"]: each for each in records(sarif_text(report_of(observations), repository, verbose=True))}

    levels = [found[name]["Severity"] for name in ("ecdsa-p1363", "hkdf", "label-in-use")]
    assert levels == ["error", "warning", "note"]
    assert FINDINGS.keys() - found.keys() == {"hsm1", "sdk3"}  # they are only deprecated
    assert FINDINGS["ecdsa-p1363"].remedy in found["ecdsa-p1363"]["Description"]
    assert FINDINGS["ecdsa-p1363"].source in found["ecdsa-p1363"]["Description"]


def test_each_place_has_its_own_details(repository):
    observations = {Observation("ecdsa-p1363", f"SHA{n}", Place(OWN._replace(line=n))): 1 for n in (256, 384)}
    first, second = records(sarif_of(observations, repository))

    assert ("SHA256" in first["Description"], "SHA256" in second["Description"]) == (True, False)


def test_an_accepted_finding_is_no_result_and_an_unused_line_is_named(repository):
    declarations = Declarations.of_file({"hkdf@shop": "Fine", "hmac-kdf": "Fine"}, {})
    sarif = valid_run(sarif_of(declarations.applied_to(SIGNED | {Observation("hkdf", "", Place(OWN)): 1}), repository))

    assert (sarif["results"], sarif["properties"]["verdict"]) == ([], "passes")
    assert "accept.hmac-kdf." in json.dumps(sarif["invocations"])


def test_users_text_is_no_link_no_placeholder_and_no_command(repository):
    text = "[click](https://example.invalid) {0}\n::error::\udc80"
    sarif = sarif_of({Observation("hkdf", text, Place(test=text)): 1}, repository)
    (result,) = valid_run(sarif)["results"]

    assert result["message"]["text"].count("[click] (https://example.invalid) {{0}} ::error::") == 2
    assert result["properties"]["place"] == text
    assert commands_in(sarif) == []


def test_the_command_prints_it_for_a_home_and_keeps_its_exit_code(repository, home):
    with closing(Cluster(home)) as cluster:
        cluster.open_session().record_finding("hkdf", "", Place(OWN))

    printed = run(home, {}, "report", "--check", "--format", "sarif")

    assert (printed.exit_code, positions(printed.stdout)) == (3, [("hkdf", SIGNER, 7)])


def test_modules_share_a_folder_and_each_keeps_its_own_file(repository, monkeypatch):
    other = repository / "other/src/main/java/shop/Signer.java"
    other.parent.mkdir(parents=True)
    other.write_text("package shop;")
    folder = repository / "reports"

    for module, name in (("other", "hkdf"), ("core", "hmac-kdf")):
        monkeypatch.chdir(repository / module)
        report = RunReport(folder=str(folder), code=())
        assert not valid_run((folder / "hsmbridge.sarif").read_text())["invocations"][0]["executionSuccessful"]
        report.add({Observation(name, "", Place(OWN._replace(line=len(name)))): 1})
        report.publish()

    expected = [("hkdf", "other/src/main/java/shop/Signer.java", 4), ("hmac-kdf", SIGNER, 8)]
    assert positions((folder / "hsmbridge.sarif").read_text()) == expected
    assert positions(run(folder, {}, "report", folder / "hsmbridge.json", "--format", "sarif").stdout) == expected
    assert (folder / "hsmbridge.md").read_text().startswith("### hsmbridge: This may fail in production.")


def steps_of_all_formats(findings, repository):
    """Return the lines of Python that a report takes. Unlike its time, that does not depend on the machine."""
    observations = {}
    for number in range(findings):
        place = Place(Frame(f"shop.p{number}.Signer", f"sign{findings}", "Signer.java", number + 1))
        failed = Place(OWN._replace(method=f"fail{findings}", line=number + 1))
        observations[Observation("ecdsa-p1363", str(number), place, Outcome.REFUSED)] = 1
        observations[Observation(FAILED, "Mac.init: Oops", failed)] = 1
        observations[Observation("clue", f"message Mac.init: Oops: {number}", failed)] = 1
    declarations = Declarations.of_file({f"hkdf@shop.p{number}": "Fine" for number in range(findings)}, {})

    steps = 0

    def count(*_):
        nonlocal steps
        steps += 1
        return count

    before = sys.gettrace()
    sys.settrace(count)
    try:
        report = report_of(observations_from_json(observations_as_json(declarations.applied_to(observations))))
        assert list(lines(report, verbose=True))
        assert list(markdown_lines(report, verbose=True))
        assert sarif_text(report, repository)
    finally:
        sys.settrace(before)
    return steps


def test_ten_times_the_findings_take_at_most_ten_times_the_work(tmp_path):
    for number in range(300):
        for folder in ("large", "small")[: 1 + (number < 30)]:
            (tmp_path / folder / str(number)).mkdir(parents=True)
            (tmp_path / folder / str(number) / "Signer.java").write_text(f"package shop.p{number};")

    assert steps_of_all_formats(300, tmp_path / "large") <= 10 * steps_of_all_formats(30, tmp_path / "small")
