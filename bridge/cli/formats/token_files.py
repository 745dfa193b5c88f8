"""JSON token files, which approvers and second factors sign outside the HSM (user guide, "quorum-auth-chsm-cli").

In tokens for an admin service or a key, approvers fill in ``signatures``. In tokens for a registration or a second
factor, the owner signs ``tokens``. A signature is always RSA PKCS#1 v1.5 over the SHA-256 digest in the file.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from pathlib import Path

from bridge.cli.formats.json import reference
from bridge.cli.terminal.files import base64_text, read, write
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.errors import NO_FINDING
from bridge.engine.model.quorum import Approval, Service, Signature
from bridge.text import base64_bytes, json_value

_VERSION = "2.0"
_NO_SIGNATURES = "No token signatures provided"
_INVALID = "InvalidQuorumSignature"


def write_token(path: Path, service: Service, approval_data: bytes, key: int | None = None) -> None:
    """Write an unsigned token. ``key`` is the handle, for a key service."""
    encoded = base64_text(approval_data)
    digest = base64_text(hashlib.sha256(approval_data).digest())
    if service is Service.REGISTRATION:
        _write(path, {"tokens": [{"approval_data": encoded, "unsigned": digest, "signed": ""}]})
        return

    of_key = {}
    if key is not None:
        of_key = {"service": service.value, "key_reference": reference(key)}
    _write(path, {**of_key, "approval_data": encoded, "token": digest, "signatures": []})


def read_approval(path: Path) -> Approval:
    """Return the token and the approvers' signatures from a file of :func:`write_token`.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file is unreadable, malformed or not signed.
    """
    file = _read(path)
    if "approval_data" not in file:
        raise _token_error(path, _INVALID, "it has no approval_data, so it is not the token of a service")

    signatures = file.get("signatures")
    if not isinstance(signatures, list) or not signatures:
        raise _token_error(
            path, _NO_SIGNATURES, "its signatures are empty: each approver adds username, role, signature"
        )

    approval_data = _base64_field(path, file, "approval_data")
    return Approval(approval_data, tuple(_parse_signature(path, each) for each in signatures))


def read_registration(path: Path) -> tuple[bytes, bytes]:
    """Return the data and signature of a registration; the signature is in ``signed`` or first in ``signatures``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file is unreadable, malformed or not signed.
    """
    file = _read(path)
    token = _first_entry(file, "tokens")
    if token is None:
        raise _token_error(path, _NO_SIGNATURES, "it has no tokens, so it is not the token of a registration")

    if token.get("signed"):
        return _base64_field(path, token, "approval_data"), _base64_field(path, token, "signed")
    if signature := _first_entry(file, "signatures"):
        return _base64_field(path, token, "approval_data"), _base64_field(path, signature, "signature")
    raise _token_error(path, _NO_SIGNATURES, "`signed` of its token is empty")


def write_mfa(path: Path, digest: bytes) -> None:
    """Write the digest that a second factor must sign."""
    _write(path, {"tokens": [{"unsigned": base64_text(digest), "signed": ""}]})


def read_mfa(path: Path) -> bytes:
    """Return the second factor's signature from a file of :func:`write_mfa`.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file is unreadable, malformed or not signed.
    """
    token = _first_entry(_read(path), "tokens")
    if token is None or not token.get("signed"):
        raise _token_error(path, _NO_SIGNATURES, "`signed` of its token is empty")
    return _base64_field(path, token, "signed")


def _write(path: Path, content: Mapping[str, object]) -> None:
    text = json.dumps({"version": _VERSION, **content}, indent=2)
    write(path, f"{text}\n".encode(), private=True)


def _read(path: Path) -> Mapping[str, object]:
    try:
        value = json_value(read(path))
    except ValueError as error:
        raise _token_error(path, _INVALID, str(error)) from None

    if not isinstance(value, dict):
        raise _token_error(path, _INVALID, "it is not a JSON object")
    return value


def _first_entry(file: Mapping[str, object], name: str) -> Mapping[str, object] | None:
    values = file.get(name)
    if isinstance(values, list) and values and isinstance(values[0], dict):
        return values[0]
    return None


def _parse_signature(path: Path, entry: object) -> Signature:
    if not isinstance(entry, dict) or not isinstance(entry.get("username"), str):
        raise _token_error(path, _INVALID, "a signature has no username")

    role = None
    if text := str(entry.get("role") or "").strip().lower():
        if text not in (Role.ADMIN.value, Role.CRYPTO_USER.value):
            raise _token_error(path, _INVALID, f"{text!r} is not a role: use admin or crypto-user")
        role = Role(text)

    if not entry.get("signature"):
        raise _token_error(path, _NO_SIGNATURES, f"the signature of {entry['username']!r} is empty")
    return Signature(entry["username"], role, _base64_field(path, entry, "signature"))


def _base64_field(path: Path, entry: Mapping[str, object], name: str) -> bytes:
    try:
        return base64_bytes(str(entry[name]))
    except KeyError, ValueError:
        raise _token_error(path, _INVALID, f"its {name} is not Base64") from None


def _token_error(path: Path, text: str, why: str) -> HsmError:
    return HsmError(ReturnCode.ARGUMENTS_BAD, f"{text}: {path}: {why}.", finding=NO_FINDING)
