"""The line of docs/testing/report.md for hsmbridge.properties."""

import pytest

from support.docs.pages import block
from support.docs.reader import reader
from support.docs.steps import steps

pytestmark = pytest.mark.programs

INIT, PROGRAM, *_ = steps("docs/testing/report.md")
RUN = "hsmbridge java {}.java SHA256withECDSAinP1363Format"


def test_the_line_accepts_the_finding_for_its_class_and_no_other():
    with reader() as follower:
        (follower.folder / "hsmbridge.properties").write_text(block("accept-line").text)
        follower.types(f"{INIT.script.rstrip()} --properties hsmbridge.properties", PROGRAM)
        follower.types("sed s/Receipts/Other/ Receipts.java >Other.java")

        accepted = follower.types(RUN.format("Receipts"), "hsmbridge report --check")
        refused = follower.types(f"! {RUN.format('Other')}", "! hsmbridge report --check")

    assert "Signed with 64 bytes" in accepted
    assert "Signed with" not in refused
    assert "at Other.main" in refused
