"""Token files: what quorums and second factors have signed outside the HSM (user guide, "quorum-auth-chsm-cli").

Four shapes, all JSON: the token of an admin's service and that of a key, whose ``signatures`` approvers fill in; the
token for the registration of an approver's key and that of a second factor, whose ``tokens`` their owner signs. What is
signed is always the digest: RSA PKCS#1 v1.5 over it, taken as a SHA-256.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from pathlib import Path

from bridge.cli.file_io import base64_text, read, write
from bridge.cli.key_and_user_json import reference
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.quorum import Approval, Service, Signature
from bridge.text import base64_bytes, json_value

_VERSION = "2.0"
_NO_SIGNATURES = "No token signatures provided"
_INVALID = "InvalidQuorumSignature"


def write_token(path: Path, service: Service, approval_data: bytes, key: int | None = None) -> None:
    """Write the unsigned token of a service; ``key`` is the handle, for a service of keys."""
    encoded, digest = base64_text(approval_data), base64_text(hashlib.sha256(approval_data).digest())
    if service is Service.REGISTRATION:
        _write(path, {"tokens": [{"approval_data": encoded, "unsigned": digest, "signed": ""}]})
        return
    of_key = {} if key is None else {"service": service.value, "key_reference": reference(key)}
    _write(path, {**of_key, "approval_data": encoded, "token": digest, "signatures": []})


def read_approval(path: Path) -> Approval:
    """Return what approvers signed in a file that :func:`write_token` wrote."""
    file = _read(path)
    if "approval_data" not in file:
        raise _refused(path, _INVALID, "it has no approval_data, as the tokens of services have")
    signatures = file.get("signatures")
    if not isinstance(signatures, list) or not signatures:
        raise _refused(path, _NO_SIGNATURES, "its signatures are empty: each approver adds username, role, signature")
    return Approval(_bytes(path, file, "approval_data"), tuple(_signature(path, each) for each in signatures))


def read_registration(path: Path) -> tuple[bytes, bytes]:
    """Return what was signed for the registration of an approver's key, and the signature.

    Its signature is in ``signed`` or, as the first one, in ``signatures``.
    """
    file = _read(path)
    token = _first(file, "tokens")
    if token is None:
        raise _refused(path, _NO_SIGNATURES, "it has no tokens, as those for a registration have")
    if token.get("signed"):
        return _bytes(path, token, "approval_data"), _bytes(path, token, "signed")
    if signature := _first(file, "signatures"):
        return _bytes(path, token, "approval_data"), _bytes(path, signature, "signature")
    raise _refused(path, _NO_SIGNATURES, "`signed` of its token is empty")


def write_mfa(path: Path, digest: bytes) -> None:
    """Write what is to be signed with a second factor."""
    _write(path, {"tokens": [{"unsigned": base64_text(digest), "signed": ""}]})


def read_mfa(path: Path) -> bytes:
    """Return the signature with a second factor in a file that :func:`write_mfa` wrote."""
    token = _first(_read(path), "tokens")
    if token is None or not token.get("signed"):
        raise _refused(path, _NO_SIGNATURES, "`signed` of its token is empty")
    return _bytes(path, token, "signed")


def _write(path: Path, content: Mapping[str, object]) -> None:
    write(path, f"{json.dumps({'version': _VERSION, **content}, indent=2)}\n".encode(), private=True)


def _read(path: Path) -> Mapping[str, object]:
    try:
        value = json_value(read(path))
    except ValueError as error:
        raise _refused(path, _INVALID, str(error)) from None
    if not isinstance(value, dict):
        raise _refused(path, _INVALID, "it is not a JSON object")
    return value


def _first(file: Mapping[str, object], name: str) -> Mapping[str, object] | None:
    """Return the first object in a list of the file; None if there is none."""
    values = file.get(name)
    return values[0] if isinstance(values, list) and values and isinstance(values[0], dict) else None


def _signature(path: Path, entry: object) -> Signature:
    if not isinstance(entry, dict) or not isinstance(entry.get("username"), str):
        raise _refused(path, _INVALID, "a signature has no username")
    role = str(entry.get("role") or "").strip().lower()
    if role not in ("", Role.ADMIN.value, Role.CRYPTO_USER.value):
        raise _refused(path, _INVALID, f"{role!r} is no role: {Role.ADMIN.value} or {Role.CRYPTO_USER.value}")
    if not entry.get("signature"):
        raise _refused(path, _NO_SIGNATURES, f"the signature of {entry['username']!r} is empty")
    return Signature(entry["username"], Role(role) if role else None, _bytes(path, entry, "signature"))


def _bytes(path: Path, entry: Mapping[str, object], name: str) -> bytes:
    try:
        return base64_bytes(str(entry[name]))
    except (KeyError, ValueError):
        raise _refused(path, _INVALID, f"its {name} is not Base64") from None


def _refused(path: Path, text: str, why: str) -> HsmError:
    return HsmError(ReturnCode.ARGUMENTS_BAD, f"{text}: {path}: {why}.")
