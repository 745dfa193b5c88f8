"""The findings that the engine detects itself, in both modes, and how the strict mode reaches a session."""

import itertools
import re
import socket
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PrivateKey

from bridge.cluster import Cluster, Clusters, hsm_lifecycle
from bridge.contract.release import PROTOCOL
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.findings.observations import NO_COUNTS
from bridge.engine.findings.rules.refusals import _BY_CODE
from bridge.engine.findings.rules.rule import Effect, Evidence
from bridge.engine.findings.rules.table import DEPRECATED, FINDINGS
from bridge.engine.findings.strict_mode import Strictness, record_finding
from bridge.engine.keys.parameter_sets import BY_NUMBER
from bridge.engine.mechanisms import MECHANISMS
from bridge.engine.mechanisms.parameters import Ecdh
from bridge.engine.model.objects import Certificate
from bridge.engine.model.profiles import HsmType
from bridge.engine.operations.doors import Door
from bridge.engine.operations.usage import _NOT_IN_FIPS
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.server.client import connect
from bridge.server.client_sessions import Sessions
from bridge.server.metrics import Counters
from bridge.server.peer_identity import identity_of_user
from bridge.store.disk.layout import set_strictness
from support import users
from support.cli.command import ALICE, answer, refusal, run
from support.engine.samples import (
    P256,
    import_both,
    new_aes,
    new_pair,
    private_info,
    public_info,
    refused,
    software_rsa,
)
from support.paths import ROOT
from support.server.daemon import running
from support.server.door import listening
from support.tampering import new_home
from support.users import PASSWORDS

A = Attribute
M = MechanismType
OFF, ON, LIMITS = Strictness


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    """A cluster with a stopped clock."""
    with closing(Cluster(home, clock=lambda: 1_800_000_000.0)) as opened:
        yield opened


@pytest.fixture
def log_in(cluster: Cluster) -> Callable[..., Session]:
    return lambda name="alice", **rules: users.log_in(cluster, name, SessionRules(**rules))


def rows(home: Path) -> set[str]:
    return {use.name for use in collect(home)} & FINDINGS.keys()


def plain_ecdh(session: Session) -> int:
    other = ec.generate_private_key(ec.SECP256R1()).public_key()
    _, private = session.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: P256}, {A.DERIVE: True})
    return session.derive(private, M.ECDH1_DERIVE, {A.KEY_TYPE: KeyType.AES}, Ecdh(1, b"", public_info(other)))


def pkcs1(session: Session) -> None:
    session.encrypt(import_both(session, software_rsa())[0], M.RSA_PKCS, b"data")


def short_digest_after_a_long_one(session: Session) -> None:
    _, private = new_pair(session)
    for length in (32, 32, 20):
        session.sign(private, M.ECDSA, bytes(length))


NEEDS: dict[str, Callable[[Session], object]] = {
    "fips-triple-des": lambda s: s.generate_key(M.DES3_KEY_GEN, {}),
    "fips-pkcs1-encryption": pkcs1,
    "fips-ed25519": lambda s: s.generate_key_pair(M.EC_EDWARDS_KEY_PAIR_GEN, {}, {}),
    "ecdsa-weak-hash": short_digest_after_a_long_one,
    "fips-short-secret": lambda s: s.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.VALUE_LEN: 13}),
    "fips-small-rsa": lambda s: s.import_key({A.PRIVATE_KEY_INFO: private_info(software_rsa(1024))}),
    "hsm2m-only": lambda s: s.generate_key_pair(M.ML_DSA_KEY_PAIR_GEN, {A.PARAMETER_SET: min(BY_NUMBER)}, {}),
}


@pytest.mark.parametrize("as_aws", [OFF, LIMITS])
@pytest.mark.parametrize("row", NEEDS)
def test_use_that_needs_a_type_or_mode_works_and_records_only_its_row(home, log_in, row, as_aws):
    NEEDS[row](log_in(as_aws=as_aws))
    assert rows(home) == {row}


@pytest.mark.parametrize("row", NEEDS)
def test_use_that_the_type_or_mode_refuses_fails(tmp_path, row):
    home = new_home(tmp_path / "hsm1", hsm_type=HsmType.HSM1_MEDIUM)
    with closing(Cluster(home)) as cluster, pytest.raises(HsmError):
        NEEDS[row](users.log_in(cluster, "alice"))
    report = report_of(collect(home))
    assert report["verdict"] == "fails"
    # A weak hash needs only an option of the client.
    assert report["hsm-type"] == ("any" if row == "ecdsa-weak-hash" else "hsm2m.medium")
    assert rows(home) == {row, "hsm1"}


def test_an_import_does_not_handle_a_refused_generation_and_ends_the_wait_for_another(tmp_path):
    home = new_home(tmp_path / "hsm1", hsm_type=HsmType.HSM1_MEDIUM)
    with closing(Cluster(home)) as cluster:
        session = users.log_in(cluster, "alice")
        with pytest.raises(HsmError):
            NEEDS["fips-ed25519"](session)
        session.destroy(session.import_key({A.PRIVATE_KEY_INFO: private_info(software_rsa())}))
        assert "fips-ed25519" in rows(home)
        new_pair(session)
    assert report_of(collect(home))["verdict"] == "fails"


def test_a_program_passes_that_takes_another_way_after_a_refusal_of_the_mode(tmp_path):
    home = new_home(tmp_path / "hsm1", hsm_type=HsmType.HSM1_MEDIUM)
    with closing(Cluster(home)) as cluster:
        session = users.log_in(cluster, "alice")
        with pytest.raises(HsmError):
            NEEDS["fips-ed25519"](session)
        assert report_of(collect(home))["verdict"] == "fails"
        _, private = new_pair(session)

        for _ in range(2):
            with pytest.raises(HsmError):
                session.sign(private, M.ECDSA, bytes(20))
            session.sign(private, M.ECDSA, bytes(32))
    assert report_of(collect(home))["verdict"] == "passes"


@pytest.mark.parametrize(
    ("row", "go_on", "stays"),
    [
        ("fips-ed25519", new_aes, True),
        ("fips-ed25519", new_pair, False),
        ("fips-small-rsa", new_aes, True),
        ("fips-small-rsa", new_pair, True),  # an import is refused, and a new key is not that key
        ("fips-triple-des", new_pair, True),
        ("fips-triple-des", new_aes, False),
    ],
)
def test_secret_and_asymmetric_keys_do_not_replace_each_other(tmp_path, row, go_on, stays):
    home = new_home(tmp_path / "hsm1", hsm_type=HsmType.HSM1_MEDIUM)
    with closing(Cluster(home)) as cluster:
        session = users.log_in(cluster, "alice")
        with pytest.raises(HsmError):
            NEEDS[row](session)
        go_on(session)
    assert (report_of(collect(home))["verdict"] == "fails") is stays


def test_usual_work_uses_no_finding(home, log_in):
    session = log_in(as_aws=LIMITS)
    public, private = new_pair(session)
    session.verify(public, M.ECDSA, bytes(32), session.sign(private, M.ECDSA, bytes(32)))
    session.sign(import_both(session, software_rsa())[1], M.RSA_PKCS, b"data")
    session.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.VALUE_LEN: 14})
    assert session.find({})
    assert rows(home) == set()


def test_certificates_need_the_newer_type(home, log_in):
    log_in().put_certificate(Certificate(0, b"value", b"subject"))
    assert rows(home) == {"hsm2m-only"}


def test_a_key_is_shared_with_seven_users_at_most(home, log_in):
    names = [f"user{number}" for number in range(8)]
    admin = log_in("admin")
    strict = log_in(as_aws=ON, min_hsms=1)
    for name in names:
        admin.create_user(Role.CRYPTO_USER, name, b"a-password")
    key = log_in().generate_key(M.AES_KEY_GEN, {A.VALUE_LEN: 16, A.TOKEN: True}, names[:7])
    assert "many-shares" not in rows(home)
    with refused(FINDINGS["many-shares"].code, "(many-shares, documented)"):
        strict.share(key, names[7])
    log_in().share(key, names[7])
    assert "many-shares" in rows(home)


def test_plain_ecdh_needs_its_setting_in_the_strict_mode(home, log_in):
    assert plain_ecdh(log_in())
    assert rows(home) == {"ecdh-plain-key"}
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "(ecdh-plain-key, seen)", "--enable-ecdh-without-kdf"):
        plain_ecdh(log_in(as_aws=ON))
    log_in("admin").configure(ecdh_without_kdf=True)
    assert plain_ecdh(log_in(as_aws=ON))
    assert rows(home) == {"ecdh-plain-key", "ecdh-plain-bytes"}


def test_software_key_of_an_operation_is_named_unless_it_is_public(home, log_in):
    strict = log_in(as_aws=ON)
    assert strict.import_for_use({A.PUBLIC_KEY_INFO: public_info(software_rsa().public_key())})
    assert strict.import_key({A.VALUE: bytes(32)})
    assert rows(home) == set()
    assert strict.import_for_use({A.VALUE: bytes(32)})
    assert rows(home) == {"software-key-in-init"}


def test_private_ml_dsa_key_in_clear_is_named(home, log_in):
    log_in("admin").configure(clear_extraction=True)
    session = log_in()
    key = session.import_key({A.PRIVATE_KEY_INFO: private_info(MLDSA44PrivateKey.generate()), A.EXTRACTABLE: True})
    assert "ml-dsa-in-clear" not in rows(home)
    assert session.export(key)
    assert "ml-dsa-in-clear" in rows(home)


def test_keys_in_clear_need_a_setting(home, log_in):
    log_in("admin").configure(clear_extraction=True)
    session = log_in(as_aws=ON)
    session.export(new_pair(session)[0])
    assert rows(home) == set()
    session.export(new_aes(session))
    assert rows(home) == {"clear-keys"}


def test_strict_mode_requires_two_copies_of_a_key_unless_the_check_is_off(home, cluster, log_in):
    key = new_aes(log_in(), TOKEN=True)
    assert rows(home) == {"key-on-one-hsm"}
    strict = log_in(as_aws=ON)
    with refused(ReturnCode.FUNCTION_FAILED, "must be available on at least 2 HSMs"):
        new_aes(strict, TOKEN=True)
    with refused(ReturnCode.FUNCTION_FAILED, "Key does not meet the availability requirements"):
        strict.find({})
    assert log_in(as_aws=ON, min_hsms=1).find({}) == [key]
    hsm_lifecycle.add(cluster)
    assert strict.find({}) == [key]


def test_a_password_with_a_line_break_is_only_reported(home, cluster):
    session = cluster.open_session(SessionRules(as_aws=LIMITS, door=Door.NETWORK))
    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"] + b"\n")
    assert rows(home) == {"odd-passwords"}


def test_the_real_rate_applies_with_the_limits_only(home, log_in):
    strict = log_in(as_aws=ON)
    limited = log_in(as_aws=LIMITS)
    for session, signatures in ((strict, 1501), (limited, 1500)):
        _, private = new_pair(session)
        for _ in range(signatures):
            session.sign(private, M.ECDSA, bytes(32))
    assert rows(home) == set()
    with refused(ReturnCode.DEVICE_BUSY, "The HSM could not queue the request for processing"):
        limited.sign(private, M.ECDSA, bytes(32))
    assert rows(home) == {"rate"}


def test_session_without_a_login_does_not_use_up_the_rate(home, cluster):
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        cluster.open_session(SessionRules(as_aws=LIMITS)).sign(1, M.ECDSA, bytes(32))
    assert not list(home.glob("rate-*"))


def test_there_is_no_rate_where_it_cannot_be_counted(home, log_in):
    (home / "rate-0").mkdir()
    session = log_in(as_aws=LIMITS)
    assert session.sign(new_pair(session)[1], M.ECDSA, bytes(32))


def test_a_label_is_in_the_refusal_and_not_in_the_counts(home, log_in):
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, 'The given alias "payroll" does not match label ""'):
        log_in(as_aws=ON).record_finding("key-without-label", "payroll")
    assert rows(home) == {"key-without-label"}
    assert b"payroll" not in (home / "uses/0").read_bytes()


def test_an_empty_file_makes_a_home_strict_too(home, log_in):
    (home / "as-aws").touch()
    assert log_in().strictness is ON


def test_findings_before_login_are_recorded_only_after_it(home, cluster):
    session = cluster.open_session(SessionRules(as_aws=ON, door=Door.NETWORK))
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, "no such algorithm: NONEwith… for provider CloudHSM"):
        session.record_finding("ecdsa-p1363", "NONEwith…")
    assert not (home / "uses").exists()
    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert rows(home) == {"ecdsa-p1363"}


def test_uses_are_recorded_while_no_hsm_can_be_reached(home, cluster, log_in):
    session = log_in()
    answer(run(home, {}, "fault", "--unreachable"))
    with pytest.raises(HsmError):
        session.random(1)
    session.record_finding("hkdf")
    assert rows(home) == {"hkdf"}


@pytest.mark.parametrize(("of_home", "asked"), list(itertools.product(Strictness, repeat=2)))
def test_the_stricter_of_home_and_client_counts(home, log_in, of_home, asked):
    set_strictness(home, of_home)
    assert log_in(as_aws=asked).strictness is max(of_home, asked, key=[OFF, ON, LIMITS].index)


def test_internal_sessions_are_neither_strict_nor_recorded(home, log_in):
    set_strictness(home, ON)
    plain_ecdh(log_in(internal=True))
    assert not collect(home)


def test_the_variable_reaches_a_daemon(pristine_home, monkeypatch):
    with listening(pristine_home) as door:
        for value, expected in (("", OFF), ("TRUE\r", ON), ("limits", LIMITS)):
            monkeypatch.setenv("HSMBRIDGE_AS_AWS", value)
            with closing(connect(f"unix:{door.daemon.socket}")) as remote:
                assert remote.strictness is expected


def test_a_daemon_is_strict_with_all_unless_a_program_started_it(pristine_home):
    for options, expected in ((["--as-aws"], ON), ([], LIMITS), (["--on-demand"], OFF)):
        variable = "" if expected is ON else "limits"
        with (
            running(pristine_home, *options, HSMBRIDGE_AS_AWS=variable) as daemon,
            closing(connect(f"unix:{daemon.socket}")) as remote,
        ):
            assert remote.strictness is expected
            assert ("  strict  " in run(daemon.home, {}, "status").stdout) is (expected is not OFF)


def test_limits_allow_the_owner_no_more_than_900_clients(home, cluster):
    sessions = Sessions(Clusters(cluster), {}, lambda _: None, Counters(home / "metrics", []))
    ours, theirs = socket.socketpair()
    with ours, theirs:
        owner = identity_of_user(ours)
    for _ in range(900):
        sessions.hello(owner, ((PROTOCOL,), {"as_aws": "limits"}))
    assert rows(home) == set()
    with refused(ReturnCode.SESSION_COUNT, "more than 900 clients"):
        sessions.hello(owner, ((PROTOCOL,), {"as_aws": "limits"}))
    assert sessions.hello(owner, ((PROTOCOL,), {"as_aws": "true"}))
    assert rows(home) == {"clients"}


@pytest.mark.parametrize(("before", "after"), [(["--as-aws"], []), ([], ["--as-aws"]), (["--aws-limits"], [])])
def test_the_option_makes_a_command_strict(home, before, after):
    command = ("key", "generate-symmetric", "aes", "--label", "a", "--key-length-bytes", "32")
    assert "at least 2 HSMs" in refusal(run(home, ALICE, *before, *command, *after))
    assert answer(run(home, ALICE, *command))


@pytest.mark.parametrize("row", FINDINGS.values(), ids=FINDINGS)
def test_a_row_is_refused_only_if_aws_is_known_to_refuse_it(row):
    refusing = set()
    for strictness in Strictness:
        try:
            record_finding(NO_COUNTS, strictness, row.name, "{0} %s")
        except HsmError as error:
            refusing.add((strictness, error.code, f"({row.name}, {row.evidence})" in error.message))
    known = row.effect is Effect.REFUSE and row.evidence is not Evidence.INFERRED
    expected = []
    if known:
        expected = [ON, LIMITS]
    elif row.effect is Effect.LIMIT:
        expected = [LIMITS]
    assert refusing == {(strictness, row.code, True) for strictness in expected}


def test_every_row_is_used_in_the_source_or_documented_as_unchecked():
    files = [*ROOT.glob("bridge/**/*.py"), *ROOT.glob("java/src/main/**/*.java")]
    source = "".join(file.read_text() for file in files if file.parent != ROOT / "bridge/engine/findings/rules")
    # The row is the first argument of the methods, and the third of the function.
    named = set(re.findall(r'record_finding[(,] ?(?:[\w.]+, [\w.]+, )?"([\w-]+)"', source))
    assert {"hsm1", "rate"} <= named | DEPRECATED.keys()
    assert named | DEPRECATED.keys() <= FINDINGS.keys()
    left = (
        (ROOT / "docs/reference/findings.md")
        .read_text()
        .partition("review your program for them:")[2]
        .partition(".")[0]
    )
    elsewhere = set(_BY_CODE.values())
    assert [name for name in FINDINGS if f'"{name}"' not in source and name not in elsewhere] == re.findall(
        r"`(.+?)`", left
    )


def test_each_ban_of_fips_mode_has_its_row():
    assert {kind for entry in MECHANISMS.values() if entry.fips_ban for kind in entry.key_types} == _NOT_IN_FIPS.keys()
