"""The remedy that a finding gets at a place in a library. tests/junit/trials has the real libraries."""

import re

import pytest

from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.libraries import remedy_at
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.report import report_of
from bridge.production.report_text import lines

IN_BOUNCY_CASTLE = "org.bouncycastle.operator.jcajce.JcaContentSignerBuilder.build(Unknown Source)"
IN_SANTUARIO = "org.apache.xml.security.algorithms.SignatureAlgorithm.sign(SignatureAlgorithm.java:1)"


def remedy(nearest, entry):
    place = f"{nearest} via {entry}, called from signs(ShopTest.java:1)"
    return remedy_at(FINDINGS["key-in-other-provider"], [place_in(place)], [""])


@pytest.mark.parametrize(
    ("nearest", "entry", "named"),
    [
        (IN_BOUNCY_CASTLE, "org.apache.pdfbox.pdmodel.PDDocument.save", "org.apache.pdfbox.pdmodel.PDDocument"),
        (IN_BOUNCY_CASTLE, "org.acme.Signer$Builder.<init>", "org.acme.Signer"),
        (IN_BOUNCY_CASTLE, "org.acme.Signer.lambda$sign$0", "org.acme.Signer"),
        (IN_SANTUARIO, "org.apache.cxf.frontend.ClientProxy.invoke", "org.apache.cxf.frontend.ClientProxy"),
    ],
)
def test_a_remedy_names_the_class_through_which_the_team_reaches_its_library(nearest, entry, named):
    assert remedy(nearest, entry).startswith(f"You reach this library through `{named}`. ")


@pytest.mark.parametrize(
    ("nearest", "entry"),
    [
        (IN_BOUNCY_CASTLE, "org.bouncycastle.cms.CMSSignedDataGenerator.generate"),
        (IN_SANTUARIO, "org.apache.xml.security.signature.XMLSignature.sign"),
    ],
)
def test_a_team_that_calls_the_library_itself_needs_no_such_sentence(nearest, entry):
    assert "You reach" not in remedy(nearest, entry)


def test_a_containers_report_has_the_command_for_its_manual_in_one_line(monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_CONTAINER", "1")
    place = f"{IN_SANTUARIO}, called from signs(ShopTest.java:1)"
    printed = lines(report_of({Observation("key-in-other-provider", "", place_in(place)): 1}))

    assert any(re.search(r"`docker run .* \| tar -x`", line) for line in printed)
