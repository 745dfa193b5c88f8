"""The access keys with which KMS signs its requests. Each is a JSON file that KMS's console can also read."""

from __future__ import annotations

import base64
import json
import re
import secrets
from collections.abc import Mapping
from pathlib import Path
from typing import TypedDict

from bridge.engine import HsmError, ReturnCode
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import require_private, write_new
from bridge.system.files import make_private_folder
from bridge.text import file_bytes, json_value

_KEY = re.compile(r"[A-Z2-7]{20,30}")
_SECRET = re.compile(r"[A-Za-z0-9/+=]{43,64}")

PATH = "/kms/xks/v1"  # the proxy's URI path


class _AccessKey(TypedDict):
    """An access key with its secret."""

    AccessKeyId: str  # also the name of its file
    RawSecretAccessKey: str


class _CredentialFile(TypedDict):
    """The JSON of one file. Its fields are parameters of KMS's CreateCustomKeyStore."""

    XksProxyUriPath: str
    XksProxyAuthenticationCredential: _AccessKey


class Credentials:
    """The access keys in a folder. A running proxy sees each change at the next request.

    All methods raise HsmError if the disk fails.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        with translate_errors(folder):
            make_private_folder(folder, exist_ok=True)

    def files(self) -> Mapping[str, Path]:
        """Return the files by their access keys, the oldest first."""
        with translate_errors(self.folder):
            found = [file for file in self.folder.glob("*.json") if _KEY.fullmatch(file.stem)]
            return {file.stem: file for file in sorted(found, key=lambda file: file.stat().st_mtime_ns)}

    def add(self) -> Path:
        """Create an access key and return its file."""
        key = "".join(secrets.choice("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") for _ in range(20))
        secret = base64.b64encode(secrets.token_bytes(32)).decode()
        content: _CredentialFile = {
            "XksProxyUriPath": PATH,
            "XksProxyAuthenticationCredential": {"AccessKeyId": key, "RawSecretAccessKey": secret},
        }

        file = self.folder / f"{key}.json"
        with translate_errors(self.folder):
            write_new(file, json.dumps(content, indent=2).encode() + b"\n")
        return file

    def remove(self, key: str) -> None:
        """Remove an access key.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if it does not exist.
        """
        file = self.files().get(key)
        if file is None:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no access key {key!r} in {self.folder}.")

        with translate_errors(self.folder):
            file.unlink()

    def secret(self, key: str) -> str | None:
        """Return the secret of an access key, or None if there is no such key.

        Raises:
            HsmError: ``DEVICE_ERROR`` if its file is damaged, ``TOKEN_NOT_PRESENT`` if it is too open for a secret and
                cannot be made private.
        """
        if not _KEY.fullmatch(key):
            return None

        file = self.folder / f"{key}.json"
        with translate_errors(self.folder):
            try:
                require_private(file)
                content = file_bytes(file)
            except FileNotFoundError:
                return None

        try:
            stored: _CredentialFile = json_value(content)
            credential = stored["XksProxyAuthenticationCredential"]
            if credential["AccessKeyId"] == key and _SECRET.fullmatch(credential["RawSecretAccessKey"]):
                return credential["RawSecretAccessKey"]
        except ValueError, KeyError, TypeError:
            pass
        raise HsmError(ReturnCode.DEVICE_ERROR, f"{file} is damaged: remove it, and add another access key.")
