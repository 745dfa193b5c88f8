"""Trust anchors and the enforcement of mutual TLS, as policy of the HSM."""

import ssl

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.engine import ReturnCode, Role, SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.quorum import Service
from bridge.engine.model.settings import ClientSwitches, MtlsEnforcement
from bridge.engine.operations.doors import Door
from support.engine import odd_encodings
from support.engine.approvers import PASSWORD, approved, log_in_as, require_two
from support.engine.samples import authority, public_info, refused
from support.users import log_in


def test_at_most_two_anchors_are_registered(hsm, admin):
    first = authority("one")
    second = authority("two")
    assert [admin.register_trust_anchor(each).reference for each in (first, second)] == [1, 2]
    assert [anchor.certificate.encode() for anchor in hsm.open_session().trust_anchors()] == [first, second]
    with refused(ReturnCode.DATA_INVALID, "Invalid Certificate: Trust anchor already exists."):
        admin.register_trust_anchor(first)
    with refused(ReturnCode.DEVICE_MEMORY, "Maximum number of certificates registered."):
        admin.register_trust_anchor(authority("three"))
    admin.deregister_trust_anchor(1)
    assert [anchor.reference for anchor in admin.trust_anchors()] == [2]
    with refused(ReturnCode.ARGUMENTS_BAD, "0x01"):
        admin.deregister_trust_anchor(1)
    assert admin.register_trust_anchor(first).reference == 1


def test_the_switches_of_an_admins_client_are_not_stored_with_an_anchor(hsm):
    hsm.configure(weak_hash=True)
    admin = log_in(hsm, "admin", SessionRules(switches=ClientSwitches(clear_extraction=True)))

    admin.register_trust_anchor(authority("one"))

    assert not hsm.settings.clear_extraction
    assert hsm.settings.weak_hash


def test_only_the_certificates_of_a_file_are_stored(admin):
    key = ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    first = authority("one")
    second = authority("two")
    saved = (b"Friendly name: caf\xe9\n" + key + first + key + second).replace(b"\n", b"\r\n")
    assert admin.register_trust_anchor(saved).certificate.encode() == first + second
    with refused(ReturnCode.DATA_INVALID, "already exists"):
        admin.register_trust_anchor((first + second).decode().encode("utf-16"))
    with refused(ReturnCode.DATA_INVALID, "X.509 certificate"):
        admin.register_trust_anchor(key)
    der = x509.load_pem_x509_certificate(first).public_bytes(Encoding.DER)
    assert admin.register_trust_anchor(der).certificate.encode() == first


def test_certificate_of_older_java_is_accepted(admin):
    old = odd_encodings.certificate(public_info(odd_encodings.P256.public_key()))
    assert ssl.PEM_cert_to_DER_cert(admin.register_trust_anchor(old).certificate) == old
    with refused(ReturnCode.DATA_INVALID, "already exists"):
        admin.register_trust_anchor(odd_encodings.in_pem("CERTIFICATE", old))


def test_malformed_certificate_is_refused(admin):
    key = public_info(odd_encodings.P256.public_key())
    whole = odd_encodings.certificate(key)
    for wrong in (b"", b"no certificate", b"\xff" * 100, whole[:-9], whole + b"\x30\0", key):
        with refused(ReturnCode.DATA_INVALID, "Invalid Certificate", "X.509 certificate"):
            admin.register_trust_anchor(wrong)


def test_oversized_chain_is_refused(admin):
    with refused(ReturnCode.DATA_LEN_RANGE, "Oversized Certificate: Certificate is too long"):
        admin.register_trust_anchor(b"".join(authority(f"number {number}") for number in range(20)))
    assert admin.trust_anchors() == []


def test_only_the_first_admin_manages_mutual_tls(hsm, admin, session):
    admin.create_user(Role.ADMIN, "officer1", PASSWORD)
    for each in (log_in_as(hsm, "officer1", PASSWORD, Role.ADMIN), session):
        with refused(ReturnCode.ACTION_PROHIBITED, "admin"):
            each.register_trust_anchor(authority("one"))
        with refused(ReturnCode.ACTION_PROHIBITED, "admin"):
            each.deregister_trust_anchor(1)
        with refused(ReturnCode.ACTION_PROHIBITED, "admin"):
            each.set_mtls_enforcement(MtlsEnforcement.NONE)


def test_enforcement_is_enabled_only_over_mutual_tls(hsm, admin):
    with refused(ReturnCode.ACTION_PROHIBITED, "Current connection must be mtls to set this enforcement."):
        admin.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    log_in(hsm, "admin", SessionRules(door=Door.CERTIFICATE)).set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    assert hsm.open_session().mtls_enforcement() is MtlsEnforcement.CLUSTER
    with refused(ReturnCode.DEVICE_REMOVED, "no client certificate"):
        log_in(hsm, "alice", SessionRules(door=Door.SOCKET))
    admin.set_mtls_enforcement(MtlsEnforcement.NONE)


def test_the_strict_mode_enforces_mutual_tls_only_with_a_trust_anchor(hsm):
    admin = log_in(hsm, "admin", SessionRules(door=Door.CERTIFICATE, as_aws=Strictness.ON))
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, "enforcement-without-anchor"):
        admin.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    admin.set_mtls_enforcement(MtlsEnforcement.NONE)

    admin.register_trust_anchor(authority("one"))
    admin.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    assert admin.mtls_enforcement() is MtlsEnforcement.CLUSTER


def test_mutual_tls_changes_need_the_cluster_quorum(hsm):
    admin = require_two(hsm, Service.CLUSTER)
    certificate = authority("one")
    with refused(ReturnCode.QUORUM_REQUIRED):
        admin.register_trust_anchor(certificate)
    given = approved(admin, Service.CLUSTER, "admin", "officer")
    reference = admin.register_trust_anchor(certificate, given).reference
    with refused(ReturnCode.QUORUM_REQUIRED):
        admin.deregister_trust_anchor(reference)
    with refused(ReturnCode.QUORUM_REQUIRED):
        admin.set_mtls_enforcement(MtlsEnforcement.NONE)


def test_connection_without_a_certificate_cannot_guess_passwords(hsm, open_hsm):
    session = hsm.open_session(SessionRules(door=Door.NETWORK))
    log_in(open_hsm(), "admin", SessionRules(door=Door.CERTIFICATE)).set_mtls_enforcement(MtlsEnforcement.CLUSTER)

    with refused(ReturnCode.DEVICE_REMOVED):
        session.login(Role.CRYPTO_USER, "alice", b"wrong-password")


def test_only_local_doors_are_the_owners_and_only_strangers_are_not_told_the_home():
    assert [door for door in Door if door.is_owner] == [Door.FOLDER, Door.SOCKET]
    assert [door for door in Door if not door.reveals_home] == [Door.NETWORK]


def test_enforcement_also_stops_a_session_that_is_logged_in(hsm):
    session = log_in(hsm, "alice", SessionRules(door=Door.SOCKET))
    log_in(hsm, "admin", SessionRules(door=Door.CERTIFICATE)).set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    with refused(ReturnCode.DEVICE_REMOVED):
        session.find({})
