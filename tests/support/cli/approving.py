"""Approvers' keys, and signing token files with ``openssl`` as AWS's guide describes."""

import base64
import json
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from support.cli.openssl import openssl
from support.engine.approvers import key_of


def write_keys(folder: Path, name: str) -> Path:
    """Write an approver's key to ``NAME.key`` and ``NAME.pub``; return the path of the public key."""
    key = key_of(name)
    public = folder / f"{name}.pub"
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    (folder / f"{name}.key").write_bytes(private)
    public.write_bytes(key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
    return public


def sign_digest(folder: Path, name: str, digest: str) -> str:
    """Sign a digest in Base64 with the key in ``NAME.key``."""
    arguments: list[str | Path] = ["pkeyutl", "-sign", "-inkey", folder / f"{name}.key", "-pkeyopt", "digest:sha256"]
    return base64.b64encode(openssl(*arguments, data=base64.b64decode(digest))).decode()


def update_token(path: Path, **values: Any) -> None:
    """Change fields of a token file."""
    path.write_text(json.dumps({**json.loads(path.read_text()), **values}))


def approve(path: Path, role: str | None, *names: str) -> None:
    """Add the signatures of approvers to the token file of a service."""
    token = json.loads(path.read_text())
    signatures = [
        {
            "username": name,
            **({"role": role} if role else {}),
            "signature": sign_digest(path.parent, name, token["token"]),
        }
        for name in names
    ]
    update_token(path, signatures=token["signatures"] + signatures)


def sign_own(path: Path, name: str) -> None:
    """Sign the token of a registration or of a second factor."""
    (token,) = json.loads(path.read_text())["tokens"]
    update_token(path, tokens=[{**token, "signed": sign_digest(path.parent, name, token["unsigned"])}])
