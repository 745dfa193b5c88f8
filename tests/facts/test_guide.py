"""The tables of AWS's guide and of other projects' workarounds name only findings and proofs that exist."""

import re
from typing import NamedTuple

import pytest

from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from facts.fact import HERE

ROOT = HERE.parents[1]

# The pages that the guide lists under "KnownIssues", and that of the JDK's tools.
KNOWN_ISSUES = {
    "ki-al2",
    "ki-all",
    "ki-cli-sdk",
    "ki-cluster-modification",
    "ki-hsm1-medium",
    "ki-hsm2-old-sdk",
    "ki-hsm2m-medium",
    "ki-jce-sdk",
    "ki-ksp-sdk",
    "ki-openssl-provider-sdk",
    "ki-openssl-sdk",
    "ki-pkcs11-sdk",
    "ki-third-party",
    "known-issues-keytool-jarsigner_5",
}


class Line(NamedTuple):
    page: str
    entry: str
    aws: str
    outcome: str
    proof: str


def read_lines(file: str) -> list[Line]:
    table = (HERE / file).read_text(encoding="utf-8").partition("| --- " * 5 + "|\n")[2]
    return [Line(*line.strip("| ").split(" | ")) for line in table.splitlines()]


LINES = [*read_lines("guide.md"), *read_lines("adapters.md"), *read_lines("java_adapters.md")]


def test_every_page_of_known_issues_has_lines() -> None:
    assert {line.page for line in LINES} >= KNOWN_ISSUES


@pytest.mark.parametrize("page", sorted({line.page for line in LINES}))
def test_each_line_has_an_outcome_with_its_proof(page: str) -> None:
    lines = [line for line in LINES if line.page == page]
    assert lines

    for line in lines:
        outcome = re.fullmatch(r"does not apply|same|(refused|named) `([\w-]+)`", line.outcome)
        assert outcome, line
        if line.outcome == "does not apply":
            assert line.proof.endswith("."), line
            continue

        verb, row = outcome.groups()
        if row is not None:
            assert row in FINDINGS, line
        if verb == "refused":
            assert Strictness.LIMITS.refuses(row), line
        assert_exists(line)


def assert_exists(line: Line) -> None:
    proofs = re.findall(r"`((?:tests|java)/[^`:]+)(?:::(\w+))?`", line.proof)
    assert proofs, line
    for file, function in proofs:
        assert (ROOT / file).is_file(), line
        if function:
            assert f"def {function}(" in (ROOT / file).read_text(encoding="utf-8"), line
