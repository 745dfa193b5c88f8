"""The note about a second persistent key under a label."""

from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import Attribute, ObjectClass
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.programs import Request
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.testing.run_report import of_test
from support.cli.command import ALICE, run
from support.engine.samples import import_secret, new_aes, new_pair
from support.users import log_in

A = Attribute
NOTE = "label-in-use"
ORDERS = {"LABEL": "orders", "TOKEN": True}


@pytest.fixture
def cluster(home):
    with closing(Cluster(home)) as opened:
        yield opened


@pytest.fixture
def session(cluster):
    return log_in(cluster, "alice")


def places(home, test=""):
    """Return the places of the note, or None without it."""
    report = report_of(of_test(test, collect(home)))
    assert report["verdict"] == "passes"
    return {each["row"]: each["places"] for each in report["notes"]}.get(NOTE)


def import_public_key(session, source):
    info = session.attributes(source)[A.PUBLIC_KEY_INFO]
    session.import_key({A.CLASS: ObjectClass.PUBLIC_KEY, A.PUBLIC_KEY_INFO: info, A.LABEL: "orders", A.TOKEN: True})


@pytest.mark.parametrize(
    "second",
    [
        lambda session: new_aes(session, **ORDERS),
        lambda session: new_pair(session, **ORDERS),
        lambda session: import_secret(session, bytes(32), **ORDERS),
        lambda session: import_public_key(session, new_pair(session)[0]),
        lambda session: session.set_attributes(new_aes(session, LABEL="orders"), {A.TOKEN: True}),
        lambda session: session.set_attributes(new_aes(session, LABEL="new", TOKEN=True), {A.LABEL: "orders"}),
    ],
    ids=["generated", "pair", "imported", "public", "stored", "relabelled"],
)
def test_each_way_to_a_second_key_is_noted(home, session, second):
    new_aes(session, **ORDERS)
    assert places(home) is None
    second(session)
    assert places(home) == []


def test_the_halves_of_a_pair_may_share_a_label(home, session):
    public, _ = new_pair(session, **ORDERS)
    session.destroy(public)
    assert places(home) is None

    (private,) = session.find({A.LABEL: "orders"})
    import_public_key(session, private)
    assert places(home) is None
    import_public_key(session, private)
    assert places(home) == []


def test_keys_that_no_lookup_finds_together_are_not_noted(home, cluster, session):
    session.destroy(new_aes(session, **ORDERS))
    key = new_aes(session, **ORDERS)
    session.set_attributes(key, {A.LABEL: "orders", A.ENCRYPT: False})
    new_aes(session, LABEL="orders")
    new_aes(log_in(cluster, "bob"), **ORDERS)
    for _ in range(2):
        new_aes(session, TOKEN=True)
    assert places(home) is None


def test_copies_on_other_hsms_are_not_second_keys(home):
    generate = ("key", "generate-symmetric", "aes", "--label", "orders", "--key-length-bytes", "32")
    assert run(home, {}, "cluster", "add-hsm").exit_code == 0
    assert run(home, ALICE, *generate).exit_code == 0
    assert run(home, {}, "cluster", "add-hsm").exit_code == 0
    assert places(home) is None

    assert run(home, ALICE, *generate).exit_code == 0
    assert places(home) == ["hsmbridge key generate-symmetric aes"]


def test_the_line_replaces_the_test_as_the_place(home, session):
    for line in (1, 2):
        key = new_aes(session, **ORDERS)
        session.note_request(Request.NEW_KEY, key, 0, place_in(f"A.b(A.java:{line})"))
    assert places(home, "a test") == ["A.b(A.java:2)"]
