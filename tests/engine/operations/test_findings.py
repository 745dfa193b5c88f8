"""Which calls the engine counts as findings, and which just miss one. The report and the strict mode go by that."""

from collections import defaultdict

import pytest

from bridge.engine import Attribute, Hsm, KeyType, MechanismType, Role, Session, SessionRules
from bridge.engine.findings.observations import AVAILABILITY_CHECK, ObservationCounts
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_KEY_SHARES
from bridge.engine.mechanisms.parameters import Iv
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.operations import new_keys, users
from bridge.engine.operations.doors import Door
from support.engine.calls import (
    PRIVATE,
    PUBLIC,
    SECRET,
    Use,
    derived_template,
    import_template,
    new_key,
    parameter_of,
    prepare,
)
from support.engine.memory import initialized
from support.engine.samples import (
    AES_KEY,
    ZERO_PAD,
    import_secret,
    new_aes,
    new_pair,
    private_info,
    refused,
    software_rsa,
)
from support.users import PASSWORDS, log_in

M = MechanismType


class Counts(ObservationCounts):
    """The counters of one test."""

    def __init__(self) -> None:
        self._counters = defaultdict(lambda: memoryview(bytearray(8)).cast("Q"))
        self.accepted = set()

    def counter(self, observation):
        return self._counters[observation.name, observation.detail]

    key_counter = counter

    def accepts(self, name, place):
        return name in self.accepted

    def of(self, name: str) -> int:
        return sum(counter[0] for (each, _), counter in self._counters.items() if each == name)

    def details(self, name: str) -> set[str]:
        return {detail for each, detail in self._counters if each == name}

    def findings(self) -> set[str]:
        return {name for name in FINDINGS if self.of(name)}


@pytest.fixture
def counts() -> Counts:
    return Counts()


@pytest.fixture
def hsm(hsm: Hsm, counts: Counts) -> Hsm:
    hsm.observations = counts
    return hsm


def fips_session(counts: Counts, hsm_type: HsmType = HsmType.HSM2M_MEDIUM) -> Session:
    hsm = initialized(Mode.FIPS, hsm_type)
    hsm.observations = counts
    return log_in(hsm, "alice")


def test_ordinary_work_is_counted_and_needs_no_finding(session, counts):
    key = new_aes(session, DERIVE=True)
    _, private = new_pair(session)
    session.sign(private, M.ECDSA, bytes(32))
    wrapped = session.wrap(key, ZERO_PAD, import_secret(session, bytes(32)))
    session.destroy(session.unwrap(key, ZERO_PAD, wrapped, AES_KEY))
    session.derive(key, M.SP800_108_COUNTER_KDF, derived_template(), parameter_of(M.SP800_108_COUNTER_KDF))
    session.find({})
    session.random(1)

    assert counts.findings() == set()
    assert counts.details("generate") == {"AES", "EC secp256r1"}
    for operation in ("login", "sign", "import", "wrap", "unwrap", "destroy", "derive", "find", "random"):
        assert counts.of(operation) == 1, operation


NOT_SENSITIVE = {Attribute.SENSITIVE: False}
KDF = M.SP800_108_COUNTER_KDF

WAYS_TO_A_KEY = {
    "generate": lambda session, _: new_aes(session, SENSITIVE=False),
    "generate a pair": lambda session, _: new_pair(session, SENSITIVE=False)[1],
    "import": lambda session, _: new_key(session, KeyType.GENERIC_SECRET, SECRET, NOT_SENSITIVE),
    "import a private key": lambda session, _: new_key(session, KeyType.RSA, PRIVATE, NOT_SENSITIVE),
    "unwrap": lambda session, by: session.unwrap(by, ZERO_PAD, session.wrap(by, ZERO_PAD, by), AES_KEY | NOT_SENSITIVE),
    "derive": lambda session, by: session.derive(by, KDF, derived_template(NOT_SENSITIVE), parameter_of(KDF)),
}


@pytest.mark.parametrize("way", WAYS_TO_A_KEY)
def test_key_that_is_not_sensitive_is_made_and_named_in_the_strict_mode(hsm, counts, way):
    session = log_in(hsm, "alice", SessionRules(as_aws=Strictness.ON))
    key = WAYS_TO_A_KEY[way](session, new_aes(session, DERIVE=True))
    assert session.attributes(key)[Attribute.SENSITIVE] is False
    assert counts.of("not-sensitive") == 1


def test_key_that_is_not_sensitive_is_used_without_a_finding(hsm, counts):
    key = new_aes(log_in(hsm, "alice", SessionRules(internal=True)), SENSITIVE=False, TOKEN=True)
    assert log_in(hsm, "alice").sign(key, M.AES_CMAC, b"data")
    assert counts.of("not-sensitive") == 0


def test_ignored_value_of_a_flag_is_named(session, counts):
    new_pair(session, PRIVATE=True, DERIVE=False)
    assert counts.findings() == set()

    new_aes(session, PRIVATE=False, DERIVE=True)
    assert counts.details("fixed-attribute") == {"PRIVATE"}

    new_pair(session, DERIVE=True)
    assert counts.details("fixed-attribute") == {"PRIVATE", "DERIVE"}


def test_searches_of_a_client_that_notes_its_own_are_not_counted(hsm, counts):
    log_in(hsm, "alice", SessionRules(program="a program")).find({})
    assert counts.of("find") == 0


@pytest.mark.parametrize(
    ("rules", "findings"),
    [
        (SessionRules(), {"software-key-in-init"}),
        (SessionRules(door=Door.NETWORK), {"software-key-in-init"}),
        (SessionRules(internal=True), set()),
        (SessionRules(exempt_from="software-key-in-init"), set()),
    ],
)
def test_software_key_counts_unless_the_session_is_exempt(hsm, counts, rules, findings):
    log_in(hsm, "alice", rules).import_for_use(import_template(KeyType.AES, SECRET))
    assert counts.findings() == findings


@pytest.mark.parametrize(("door", "before_login"), [(Door.SOCKET, 1), (Door.NETWORK, 0)])
def test_strangers_uses_count_only_after_their_login(hsm, counts, door, before_login):
    session = hsm.open_session(SessionRules(door=door))
    session.record_finding("many-shares")
    assert counts.of("many-shares") == before_login

    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert counts.of("many-shares") == 1


def test_strict_mode_refuses_before_the_login_unless_the_test_accepts_it(hsm, counts):
    session = hsm.open_session(SessionRules(door=Door.NETWORK, as_aws=Strictness.ON))
    with refused(FINDINGS["many-shares"].code):
        session.record_finding("many-shares")

    counts.accepted.add("many-shares")
    session.record_finding("many-shares")


def test_password_with_a_line_break_counts(hsm, counts):
    hsm.open_session().login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"] + b"\n")
    assert counts.findings() == {"odd-passwords"}


@pytest.mark.parametrize(("min_hsms", "checks"), [(None, 1), (1, 0)])
def test_token_key_on_one_hsm_counts_and_so_does_its_check(hsm, counts, min_hsms, checks):
    new_aes(log_in(hsm, "alice", SessionRules(min_hsms=min_hsms)), TOKEN=True)
    assert counts.findings() == {"key-on-one-hsm"}
    assert counts.of(AVAILABILITY_CHECK) == checks


def test_second_key_with_an_id_counts(session, counts):
    new_pair(session, TOKEN=True, ID=b"id")
    assert counts.of("id-in-use") == 0
    new_aes(session, TOKEN=True, ID=b"id")
    assert counts.of("id-in-use") == 1


def test_only_the_share_beyond_the_limit_counts(admin, session, counts):
    key = new_aes(session, TOKEN=True)
    for number in range(MAX_KEY_SHARES):
        admin.create_user(Role.CRYPTO_USER, f"user{number}", b"a-password")
        session.share(key, f"user{number}")
    assert counts.of("many-shares") == 0

    session.share(key, "bob")
    assert counts.of("many-shares") == 1


def test_only_the_key_beyond_the_older_type_counts(session, counts, monkeypatch):
    monkeypatch.setattr(new_keys, "MAX_KEYS_HSM1", 1)
    new_aes(session)
    assert counts.findings() == set()
    new_aes(session)
    assert counts.details("hsm2m-only") == {"keys"}


def test_only_the_user_beyond_the_older_type_counts(admin, counts, monkeypatch):
    monkeypatch.setattr(users, "MAX_USERS_HSM1", len(admin.users()) + 1)
    admin.create_user(Role.CRYPTO_USER, "carol", b"a-password")
    assert counts.findings() == set()
    admin.create_user(Role.CRYPTO_USER, "dave", b"a-password")
    assert counts.details("hsm2m-only") == {"users"}


@pytest.mark.parametrize(
    ("key_type", "findings"),
    [(KeyType.RSA, set()), (KeyType.EC_EDWARDS, {"fips-ed25519"}), (KeyType.ML_DSA, {"hsm2m-only", "ml-dsa-import"})],
)
def test_kinds_of_keys_that_some_hsms_lack_count(session, counts, key_type, findings):
    new_key(session, key_type, PRIVATE)
    assert counts.findings() == findings


def test_small_rsa_key_counts(session, counts):
    session.import_key({Attribute.PRIVATE_KEY_INFO: private_info(software_rsa(1024))})
    assert counts.findings() == {"fips-small-rsa"}


def test_ml_dsa_key_of_one_operation_is_no_import(session, counts):
    session.import_for_use(import_template(KeyType.ML_DSA, PUBLIC))
    assert counts.findings() == {"hsm2m-only"}
    assert counts.details("hsm2m-only") == {"ML-DSA"}


def test_unwrapped_ml_dsa_key_counts(session, counts):
    kek = new_aes(session)
    wrapped = session.wrap(kek, ZERO_PAD, new_key(session, KeyType.ML_DSA, PRIVATE))
    session.unwrap(kek, ZERO_PAD, wrapped, {Attribute.CLASS: PRIVATE, Attribute.KEY_TYPE: KeyType.ML_DSA})
    assert counts.details("ml-dsa-import") == {"import", "unwrap"}


@pytest.mark.parametrize(
    ("hsm_type", "iv", "findings"),
    [
        (HsmType.HSM2M_MEDIUM, bytes(16), {"cbc-unwrap-zero-iv"}),
        (HsmType.HSM2M_MEDIUM, bytes(range(16)), set()),
        (HsmType.HSM1_MEDIUM, bytes(16), {"hsm1"}),
    ],
)
def test_unwrapping_with_a_zero_iv_counts_on_the_newer_type(counts, hsm_type, iv, findings):
    session = fips_session(counts, hsm_type)
    session.unwrap(new_aes(session), M.AES_CBC, bytes(32), AES_KEY, Iv(iv))
    assert counts.findings() == findings


@pytest.mark.parametrize(("trusted", "uses"), [(False, 1), (True, 0)])
def test_unwrapping_for_trusted_wrapping_counts_without_a_trusted_key(admin, session, counts, trusted, uses):
    kek = new_aes(session, TOKEN=True)
    admin.set_attributes(kek, {Attribute.TRUSTED: trusted})
    wrapped = session.wrap(kek, ZERO_PAD, new_aes(session))

    session.unwrap(kek, ZERO_PAD, wrapped, {**AES_KEY, Attribute.WRAP_WITH_TRUSTED: True})
    assert counts.of("unwrap-without-trust") == uses


@pytest.mark.parametrize(("key_type", "uses"), [(KeyType.EC, 0), (KeyType.ML_DSA, 1)])
def test_key_in_clear_counts(hsm, session, counts, key_type, uses):
    hsm.configure(clear_extraction=True)
    session.export(new_key(session, key_type, PRIVATE))
    assert counts.of("clear-keys") == 1
    assert counts.of("ml-dsa-in-clear") == uses


@pytest.mark.parametrize(
    ("use", "finding"),
    [
        (Use(M.ECDH1_DERIVE, "derive", KeyType.EC), "ecdh-plain-bytes"),
        (Use(M.SP800_108_COUNTER_KDF, "derive", KeyType.AES), "clear-keys"),
    ],
)
def test_derived_secret_in_clear_counts_once(hsm, session, counts, use, finding):
    hsm.configure(clear_extraction=True, ecdh_without_kdf=True)
    key = new_key(session, use.key_type, use.object_class)
    session.derive_value(key, use.mechanism, derived_template(), parameter_of(use.mechanism))
    assert counts.findings() == {finding}


@pytest.mark.parametrize(
    ("use", "finding"),
    [
        (Use(M.ECDH1_DERIVE, "derive", KeyType.EC), "ecdh-plain-key"),
        (Use(M.DES3_ECB, "encrypt", KeyType.DES3), "fips-triple-des"),
    ],
)
def test_use_that_fips_mode_would_refuse_counts(session, counts, use, finding):
    prepare(session, use)(new_key(session, use.key_type, use.object_class), {})
    assert counts.findings() == {finding}
