"""The checks of tests that share an HSM: each is judged by its own observations."""

from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, MechanismType, SessionRules
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.programs import Request
from bridge.engine.findings.rules.table import ABOUT_THE_MACHINE, ABOUT_THE_SET_UP, FORBIDDEN
from bridge.engine.findings.strict_mode import Strictness, record_finding
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.operations.doors import Door
from bridge.production.declarations import Declarations, checked_reasons
from bridge.production.judge import REPEATS, SESSION_KEYS, FailOn
from bridge.production.report_file import observations_as_json
from bridge.production.report_text import lines
from bridge.production.twin_cluster import Production, write_production
from bridge.store.disk.layout import set_strictness
from bridge.store.disk.private_files import make_folder
from bridge.store.home.stored_counts import FOLDER, StoredCounts
from bridge.testing.checks import Check
from bridge.testing.run_report import build_report
from bridge.testing.servers.backlog import Backlog
from support.engine.samples import new_aes
from support.users import log_in

REFUSED = "ecdsa-p1363"
DOUBT = "hkdf"
SEARCHES = "search-for-each-operation"
PLACE = "Signer.sign(Signer.java:7)"
PATH = 7


class Checks(Backlog):
    """Judges a home's backlog as the request ``check`` does."""

    def check(self, test, fail_on):
        return Check(test, fail_on, [lambda: self.take(test)]).new_failure()

    def rows(self):
        return observations_as_json(self.observations())


@pytest.fixture
def cluster(home):
    with closing(Cluster(home)) as opened:
        yield opened


@pytest.fixture
def session(cluster):
    return log_in(cluster, "alice", SessionRules(program="one"))


@pytest.fixture
def checks(home):
    return Checks(home)


def failing(checks, fail_on=FailOn.MAY_FAIL):
    failure = checks.check("a test", fail_on)
    return list(failure.names) if failure else []


def accept(checks, reasons):
    checks.declare(Declarations(checked_reasons(reasons)))


def search(session, key, times):
    for _ in range(times):
        session.note_request(Request.SEARCH, key, PATH, place_in(PLACE))
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))


def pile_up(session, number):
    keys = [new_aes(session) for _ in range(number)]
    for key in keys:
        session.note_request(Request.SESSION_KEY, key, PATH, place_in(PLACE))
    return keys


def test_a_test_that_uses_no_key_passes(checks):
    assert checks.check("a test", FailOn.MAY_FAIL) is None


@pytest.mark.parametrize(
    ("fail_on", "expected"),
    [("may-fail", [REFUSED, DOUBT, "rate", SEARCHES, "lost-observations"]), ("fails", [REFUSED]), ("never", [])],
)
def test_the_level_selects_the_findings(checks, session, fail_on, expected):
    for name in ("lost-observations", SEARCHES, "rate", DOUBT, REFUSED, "clear-keys", "cloudhsm-first"):
        session.record_finding(name)
    assert failing(checks, FailOn(fail_on)) == expected


def test_the_machine_the_set_up_and_what_production_needs_fail_no_test(checks, session):
    for name in (*ABOUT_THE_MACHINE, *ABOUT_THE_SET_UP, "fips-ed25519"):
        session.record_finding(name)
    assert failing(checks) == []


@pytest.mark.parametrize(("fail_on", "expected"), [("may-fail", ["fips-ed25519"]), ("fails", ["fips-ed25519"])])
def test_a_refusal_by_the_mode_counts_as_it_does_for_the_verdict(checks, cluster, fail_on, expected):
    cluster.observations.counter(Observation("fips-ed25519", FORBIDDEN))[0] += 1
    assert failing(checks, FailOn(fail_on)) == expected


def test_a_failure_has_a_summary_the_remedy_and_the_places(checks, session):
    session.record_finding(REFUSED, "SHA256withECDSAinP1363Format", place_in(PLACE))
    session.record_finding(DOUBT)
    failure = checks.check("test_sign", FailOn.MAY_FAIL)

    summary, *rest = failure.text.splitlines()
    assert summary.startswith("This would fail in production. ")
    assert summary.endswith(f"({REFUSED}). Also: {DOUBT}.")
    assert [line for line in rest if "Place" in line] == [f"  Place: {PLACE}", "  Place: test_sign"]
    assert sum(line.startswith("  Remedy: ") for line in rest) == 2
    assert failure.findings[0]["places"] == [PLACE]


def test_a_finding_fails_only_its_test_and_stays_in_the_report(checks, session):
    session.record_finding(REFUSED)
    assert failing(checks) == [REFUSED]
    assert failing(checks) == []
    assert (REFUSED, "", {"test": "a test"}, 1) in checks.rows()


def test_uses_that_no_check_has_named_get_the_given_name(checks, session):
    checks.test = "SigningTest"
    session.record_finding(REFUSED)
    assert (REFUSED, "", {"test": "SigningTest"}, 1) in checks.rows()
    assert failing(checks) == [REFUSED]


def test_a_habit_is_found_in_each_test_that_has_it_and_never_across_tests(checks, session):
    key = new_aes(session)
    found = []
    for times in (REPEATS, REPEATS, REPEATS + 1, 2, REPEATS + 1):
        search(session, key, times)
        found.append(failing(checks))
    assert found == [[], [], [SEARCHES], [], [SEARCHES]]


def test_the_habit_of_an_earlier_test_does_not_excuse_a_later_one(checks, session):
    key = new_aes(session)
    search(session, key, REPEATS + 1)
    failing(checks)

    for _ in range(500):
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    search(session, key, REPEATS + 1)
    assert failing(checks) == [SEARCHES]


def test_session_keys_pile_up_within_one_test_only(checks, session):
    found = []
    for number in (SESSION_KEYS - 1, SESSION_KEYS - 1, SESSION_KEYS, SESSION_KEYS):
        pile_up(session, number)
        found.append(bool(failing(checks)))
    assert found == [False, False, True, True]


def test_destroying_the_keys_of_an_earlier_test_does_not_excuse_a_later_one(checks, session):
    earlier = pile_up(session, SESSION_KEYS)
    failing(checks)

    pile_up(session, SESSION_KEYS)
    for key in earlier:
        session.destroy(key)
    assert failing(checks) == ["session-keys-never-destroyed"]


def test_each_test_is_judged_against_the_twin(checks, session, home):
    write_production(home, Production(HsmType.HSM2M_MEDIUM, Mode.FIPS, 2))
    session.record_finding("fips-ed25519")
    assert failing(checks) == ["unlike-the-twin"]
    session.record_finding("clear-keys")
    assert failing(checks) == []


def test_places_never_run_out(checks, session, home):
    key = new_aes(session)
    for test in range(40):
        places = sorted(f"Test{test}.java:{line}" for line in range(100))
        for place in places:
            session.record_finding(REFUSED, "", place_in(place))
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))
        assert checks.check("a test", FailOn.FAILS).findings[0]["places"] == places

    assert ("encrypt", "AES", {}, 40) in checks.rows()
    assert len(list((home / FOLDER).iterdir())) <= 4


def test_a_finding_is_accepted_only_for_the_uses_made_meanwhile(checks, session):
    new_aes(session)
    session.record_finding(REFUSED, "", place_in("before"))
    accept(checks, {REFUSED: "Only\nin tests"})
    session.record_finding(REFUSED, "", place_in("meanwhile"))
    accept(checks, {})
    session.record_finding(REFUSED, "", place_in("after"))

    assert checks.check("a test", FailOn.FAILS).findings[0]["places"] == ["after", "before"]
    (accepted,) = build_report(checks.observations())["accepted"]
    assert accepted["reason"] == "Only in tests"
    assert accepted["places"] == ["meanwhile"]


def test_an_accepted_finding_does_not_count_for_the_verdict(checks, session):
    accept(checks, {REFUSED: "Only in tests", DOUBT: "Never used"})
    new_aes(session)
    session.record_finding(REFUSED)
    assert failing(checks) == []

    report = build_report(checks.observations())
    assert report["verdict"] == "passes"
    assert f"Accepted\n  {REFUSED}: Only in tests\n    at a test\n" in "\n".join(lines(report))


def test_an_accepted_need_is_still_needed(checks, session):
    accept(checks, {"fips-ed25519": "Production is not in FIPS mode"})
    session.record_finding("fips-ed25519")
    assert build_report(checks.observations())["mode"] == "NON_FIPS"


@pytest.mark.parametrize("is_logged_in", [True, False])
def test_the_strict_mode_lets_an_accepted_row_pass_in_an_open_session(checks, cluster, is_logged_in):
    rules = SessionRules(as_aws=Strictness.ON, door=Door.FOLDER if is_logged_in else Door.NETWORK)
    session = log_in(cluster, "alice", rules) if is_logged_in else cluster.open_session(rules)
    accept(checks, {REFUSED: "Only in tests"})
    session.record_finding(REFUSED)
    with pytest.raises(HsmError, match="ecdh-plain-key"):
        session.record_finding("ecdh-plain-key")

    accept(checks, {})
    with pytest.raises(HsmError, match=REFUSED):
        session.record_finding(REFUSED)


@pytest.mark.parametrize("folder", ["aws", "clusters/cluster-abcdefghijk"])
def test_accepting_covers_the_api_and_the_clusters_of_a_home(tmp_path, folder):
    make_folder(tmp_path / folder)
    accept(Checks(tmp_path), {REFUSED: "Only in tests"})
    with closing(StoredCounts(tmp_path / folder)) as uses:
        record_finding(uses, Strictness.ON, REFUSED)


@pytest.mark.parametrize(
    ("reasons", "message"),
    [
        ({"search-for-every-operation": "Rare"}, f"Did you mean {SEARCHES}"),
        ({"": "Rare"}, "There is no finding '' to accept or expect. `hsmbridge report --table`"),
        ({SEARCHES: " \n"}, "without a reason"),
        ({SEARCHES: None}, "without a reason"),
        ({"secret-usage": "Rare"}, "turn the strict mode off"),
    ],
)
def test_a_wrong_acceptance_is_refused_and_changes_nothing(checks, session, home, reasons, message):
    set_strictness(home, Strictness.ON)
    accept(checks, {DOUBT: "Rare"})
    with pytest.raises(HsmError, match=message):
        accept(checks, reasons)

    session.record_finding(DOUBT)
    assert failing(checks) == []
