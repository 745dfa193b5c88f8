"""The Java snippets of junit.md and drills.md, which are excerpts of ``cases/Manual.java``."""

import json

import pytest

from support.docs.pages import block
from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["compiled"], indirect=True)]

OWNERS = {"nightly": "batch", "cards": "web", "tokens": "web"}
THROTTLED = "FaultsTest.isThrottled"


def listed_key(label, owner):
    attributes = {"label": label, "key-type": "aes", "key-length-bytes": 32}
    return {"attributes": attributes, "key-info": {"key-owners": [{"username": owner}]}}


@pytest.fixture(scope="module")
def run(junit):
    twin = junit.project / "src/test/production"
    twin.mkdir(parents=True)
    keys = [listed_key(label, owner) for label, owner in OWNERS.items()]
    (twin / "keys.json").write_text(json.dumps({"matched_keys": keys}))

    return junit.run("ReceiptsTest", "PaymentsTest", "WithoutTheExtensionTest", "FaultsTest")


def test_only_the_snippet_that_shows_a_failure_fails(run):
    assert run.failures().keys() == {THROTTLED}, run.failures()
    assert run.count() == 10


def test_a_failed_drill_says_what_the_page_shows(run):
    (trace,) = run.traces[THROTTLED]

    block("failed-drill").assert_part_of(trace)
