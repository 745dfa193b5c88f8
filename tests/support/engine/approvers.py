"""Approvers, their keys, and their approvals."""

import hashlib
from functools import cache
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Hsm, Role, Session
from bridge.engine.model.quorum import Approval, Service, Signature
from bridge.engine.model.users import UserInfo
from support.engine.samples import openssl, private_info
from support.users import PASSWORDS

PASSWORD = b"approver-password"


@cache
def key_of(name: str) -> rsa.RSAPrivateKey:
    """Return the key of an approver, the same each time."""
    return rsa.generate_private_key(65537, 2048)


def pem(key: rsa.RSAPrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)


def signed(key: rsa.RSAPrivateKey, digest: bytes) -> bytes:
    return key.sign(digest, padding.PKCS1v15(), Prehashed(SHA256()))


def signed_by_openssl(folder: Path, key: rsa.RSAPrivateKey, digest: bytes) -> bytes:
    """Sign with the command of the user guide."""
    (folder / "key").write_bytes(private_info(key))
    return openssl("pkeyutl -sign -keyform DER -inkey key -pkeyopt digest:sha256", digest, folder)


def register(session: Session, name: str) -> None:
    """Register the key of the user who is logged in."""
    data = session.generate_token(Service.REGISTRATION)
    session.register_approver_key(pem(key_of(name)), data, signed(key_of(name), hashlib.sha256(data).digest()))


def approvers(hsm: Hsm, role: Role, *names: str) -> dict[str, Session]:
    """Create the users that are missing, log them all in, and register their keys."""
    admin = hsm.open_session()
    admin.login(Role.ADMIN, "admin", PASSWORDS["admin"])
    known = {user.name for user in admin.users() if user.role is role}
    sessions = {}
    for name in names:
        if name not in known:
            admin.create_user(role, name, PASSWORD)
        sessions[name] = hsm.open_session()
        sessions[name].login(role, name, PASSWORDS.get(name, PASSWORD))
        register(sessions[name], name)
    admin.close()
    return sessions


def approval(data: bytes, *names: str, role: Role | None = None) -> Approval:
    """Return an approval of a token, signed by these users."""
    digest = hashlib.sha256(data).digest()
    return Approval(data, tuple(Signature(name, role, signed(key_of(name), digest)) for name in names))


def approved(session: Session, service: Service, *names: str, key: int | None = None) -> Approval:
    """Generate a token, and return its approval by these users."""
    return approval(session.generate_token(service, key), *names)


def require_two(hsm: Hsm, service: Service) -> Session:
    """Make a service need the approvals of the admins "admin" and "officer"; return the first one's session."""
    admin = approvers(hsm, Role.ADMIN, "admin", "officer")["admin"]
    admin.set_quorum_value(Service.QUORUM, 2)
    admin.set_quorum_value(service, 2, approved(admin, Service.QUORUM, "admin", "officer"))
    return admin


def set_mfa(session: Session, name: str, password: bytes, given: Approval | None = None) -> UserInfo:
    """Give a crypto user a password and a second factor."""
    key = key_of(name)
    return session.change_mfa(Role.CRYPTO_USER, name, password, pem(key), signed(key, session.mfa_token()), given)


def log_in_as(hsm: Hsm, name: str, password: bytes, role: Role = Role.CRYPTO_USER, mfa: bool = False) -> Session:
    """Open a session and log any user in, with the second factor if asked."""
    session = hsm.open_session()
    session.login(role, name, password, signed(key_of(name), session.mfa_token()) if mfa else None)
    return session
