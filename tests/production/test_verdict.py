"""The verdict: against a twin, for a rate, for a run without keys; and what its text leaves out."""

import json
import re
from contextlib import closing

import pytest

from bridge.engine.findings.observations import AVAILABILITY_CHECK, Observation
from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.table import ABOUT_THE_MACHINE, ABOUT_THE_SET_UP, FINDINGS
from bridge.production.collection import record_twin
from bridge.production.report import report_of
from bridge.production.report_text import lines
from bridge.store.home.stored_counts import StoredCounts
from support.cli.command import ADMIN, ALICE, answer, run

RSA = Observation("sign", "RSA 2048")
SEARCHES = {Observation("search-for-each-operation"): 1, Observation("find"): 300}
USUAL = {RSA: 1, **{Observation(name): 1 for name in ABOUT_THE_MACHINE | ABOUT_THE_SET_UP}}


def twin(tmp_path, *options, hsms=2, mode="FIPS"):
    file = tmp_path / "cluster.json"
    file.write_text(json.dumps({"Clusters": [{"HsmType": "hsm2m.medium", "Mode": mode, "Hsms": [{}] * hsms}]}))
    home = tmp_path / "twin"
    assert run(home, {**ADMIN, **ALICE}, "init", "--twin", str(file), *options).exit_code == 0
    return home


def generate_and_sign(home, curve="secp256r1", mechanism=("ecdsa", "--hash-function", "sha256")):
    labels = ("--public-label", "public", "--private-label", "private", "--private-attributes", "sign=true")
    answer(run(home, ALICE, "key", "generate-asymmetric-pair", "ec", "--curve", curve, *labels))
    answer(run(home, ALICE, "crypto", "sign", *mechanism, "--key-filter", "attr.label=private", "--data", "aGVsbG8="))


def report(home, *options):
    return answer(run(home, {}, "report", "--json", *options))


@pytest.mark.parametrize(("hsms", "most"), [(1, 1500), (2, 3000), (3, 4500)])
def test_a_rate_passes_only_if_productions_hsms_can_serve_it(tmp_path, hsms, most):
    home = twin(tmp_path, "--hsms", "1", "--as-aws=false", hsms=hsms)
    run(home, {}, "report", "--clear")
    generate_and_sign(home)
    enough = report(home, "--rate", str(most))
    assert enough["verdict"] == "passes"
    assert enough["hsms"] == hsms

    above = report(home, "--rate", str(most + 1))
    assert above["verdict"] == "may-fail"
    assert [each["row"] for each in above["limits"]] == ["too-few-hsms"]
    assert above["production-hsms"] == hsms


def test_without_a_twin_a_rate_passes_up_to_the_largest_cluster():
    assert report_of({RSA: 1}, 19_000)["verdict"] == "passes"
    assert report_of({RSA: 1}, 20_000)["verdict"] == "may-fail"


@pytest.mark.parametrize(("mode", "verdict"), [("FIPS", "fails"), ("NON_FIPS", "passes")])
def test_an_option_does_not_change_the_mode_of_production(tmp_path, mode, verdict):
    home = twin(tmp_path, "--mode", "non-fips", mode=mode)
    generate_and_sign(home, "ed25519", ("ed25519",))
    found = report(home)
    assert found["verdict"] == verdict
    assert [each["details"] for each in found["refused"]] == [["fips-ed25519"]] * (mode == "FIPS")


def test_the_judgement_of_a_twin_outlasts_its_file(tmp_path):
    home = twin(tmp_path, "--mode", "non-fips")
    generate_and_sign(home, "ed25519", ("ed25519",))
    before = report(home)
    record_twin(home)
    (home / "twin").unlink()
    assert report(home) == before


@pytest.mark.parametrize("name", ["refused-request", "session-key-reference"])
def test_the_count_of_a_retired_finding_is_neither_a_finding_nor_an_operation(home, name):
    generate_and_sign(home)
    before = report(home)

    with closing(StoredCounts(home)) as uses:
        uses.add(Observation(name, "a detail"))

    assert report(home) == before


@pytest.mark.parametrize("name", ["older-client", "older-daemon"])
def test_counts_that_an_earlier_release_has_marked_as_incomplete_do_not_pass(home, name):
    generate_and_sign(home)
    with closing(StoredCounts(home)) as uses:
        uses.add(Observation(name))

    assert report(home)["verdict"] == "may-fail"
    assert [each["row"] for each in report(home)["not-recorded"]] == ["lost-observations"]


def test_rows_of_an_older_release_are_no_operations_and_demand_no_mode(home):
    with closing(StoredCounts(home)) as uses:
        uses.counter(Observation("fips-weak-hash"))[0] += 1
        uses.counter(Observation("large-cipher", "AES/CBC/NoPadding"))[0] += 1
    found = report(home)
    assert found["operations"] == []
    assert found["mode"] == "any"
    assert [each["row"] for each in found["needs"]] == ["ecdsa-weak-hash"]


def test_a_damaged_note_of_the_twin_is_ignored(tmp_path):
    home = twin(tmp_path)
    generate_and_sign(home)
    (home / "twin").write_bytes(b"\xff two")
    assert report(home)["production-hsms"] is None


def test_searches_count_only_if_they_are_a_habit():
    assert report_of({RSA: 300, Observation("find"): 300}, 1000)["hsms"] == 2
    assert report_of({RSA: 300, **SEARCHES}, 1000)["hsms"] == 3
    assert report_of({RSA: 150, **SEARCHES}, 1000)["searches-per-request"] == 2


def test_no_cluster_is_enough_for_too_many_searches():
    found = report_of({Observation("encrypt", "AES"): 300, **SEARCHES}, 1500)
    assert [each["row"] for each in found["limits"]] == ["too-few-hsms"]
    assert "take more than 28 HSMs" in " ".join(lines(found))


def test_ml_dsa_has_awss_figures():
    sizes = [report_of({Observation("sign", "ML-DSA"): 1}, rate)["hsms"] for rate in (80, 81, 140, 141, 190, 191)]
    assert sizes == [2, 3, 3, 4, 6, 7]


@pytest.mark.parametrize(
    ("uses", "rate", "advised"),
    [
        ({RSA: 1}, None, None),
        ({RSA: 1}, 1000, 2),
        ({RSA: 1}, 1001, 3),
        ({RSA: 1, Observation(AVAILABILITY_CHECK): 1}, None, 3),
        ({RSA: 1, Observation(AVAILABILITY_CHECK): 1}, 3000, 4),
    ],
)
def test_one_more_hsm_is_advised_than_the_program_needs(uses, rate, advised):
    assert report_of(uses, rate)["advised-hsms"] == advised


def test_token_keys_bring_the_advice_of_three_hsms_only_into_the_full_report(home):
    generate_and_sign(home)
    assert "3 HSMs to keep running while AWS replaces one" in run(home, {}, "report", "--verbose").stdout
    assert "HSMs" not in run(home, {}, "report").stdout
    assert "3 HSMs" not in run(home, {}, "report", "--format", "markdown").stdout


def test_a_short_report_has_the_hsms_for_a_rate(home):
    generate_and_sign(home)

    text = run(home, {}, "report", "--rate", "4000").stdout

    assert "Production needs 4 HSMs to keep running while AWS replaces one." in text
    assert "4,000 requests a second take 3 HSMs." in text
    assert "Use --verbose for details, and for more notes, such as own-options." in text


@pytest.mark.parametrize(
    "use",
    [
        Observation("login"),
        Observation("random"),
        Observation("find"),
        Observation("other-system"),
        Observation("KMS", "ListKeys"),
    ],
    ids=str,
)
def test_a_run_that_used_no_key_is_empty(use):
    assert report_of({use: 1})["verdict"] == "empty"
    assert report_of({use: 1, Observation("KMS", "Encrypt"): 1})["verdict"] == "passes"


def test_a_refusal_counts_without_a_key():
    assert report_of({Observation("ecdsa-p1363"): 1})["verdict"] == "fails"


def test_a_clean_run_prints_a_few_lines_that_say_nothing_of_the_machine():
    text = list(lines(report_of(USUAL, 2000)))
    assert len(text) == 4
    assert text[0].startswith("hsmbridge: ")
    assert not [name for name in ABOUT_THE_MACHINE if name in "\n".join(text)]


def test_the_verbose_report_has_every_finding():
    text = "\n".join(lines(report_of(USUAL), verbose=True))
    for use in USUAL.keys() - {RSA}:
        assert f"\n  {use.name}\n" in text
    assert "RSA 2048" in text


def test_what_the_program_needs_is_shown_and_the_machine_is_not():
    text = "\n".join(lines(report_of({**USUAL, Observation("clear-keys"): 1})))
    assert "\n  clear-keys: " in text
    assert "other-system" not in text


def test_verbose_is_an_option_and_a_variable(home):
    generate_and_sign(home)
    assert "key-on-one-hsm" not in run(home, {}, "report").stdout
    assert "key-on-one-hsm" in run(home, {}, "report", "--verbose").stdout
    assert "key-on-one-hsm" in run(home, {"HSMBRIDGE_REPORT_VERBOSE": "true"}, "report").stdout


@pytest.mark.parametrize("row", FINDINGS.values(), ids=FINDINGS)
def test_what_is_known_has_an_address_and_no_finding_names_our_files(row):
    if row.evidence in (Evidence.SEEN, Evidence.DOCUMENTED):
        assert re.fullmatch(r"https://\S+", row.source)
    assert not re.search(r"(?<![\w/.])(docs|tests)/", json.dumps(report_of({Observation(row.name): 1})))
