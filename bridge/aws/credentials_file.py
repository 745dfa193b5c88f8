"""Users with a profile each, in a file that AWS's clients read with ``AWS_SHARED_CREDENTIALS_FILE``."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from configparser import ConfigParser
from io import StringIO
from pathlib import Path
from typing import Any

from botocore.configloader import load_config
from botocore.exceptions import BotoCoreError

from bridge.aws.errors import AwsError
from bridge.aws.identities import ACCOUNT, FIRST_ACCOUNT, FIRST_REGION, Identities
from bridge.aws.records import Records
from bridge.aws.service_models import is_region
from bridge.store.errors import translate_errors
from bridge.store.files import replace_file

FIRST_USER = "admin"
"""May do everything."""

PROFILE = "hsmbridge"
"""The first user's profile: where people's own configuration says how to log in with ``default``, clients do that."""

_DEFAULT = "default"
"""The first user's too, for programs that have nothing but the file."""

_NAME = re.compile(r"[\w+=,.@-]{1,64}", re.ASCII)


class Profiles:
    """The users of all accounts; each has a name that no other account has, and one access key at most."""

    def __init__(self, records: Records, file: Path) -> None:
        self._records = records
        self._identities = Identities(records)
        self._file = file

    def begin(self) -> None:
        """Add the first user if there is none, and write the file."""
        if not self._identities.users():
            self._identities.add_user(FIRST_USER)
        self._identities.begin()
        self._write()

    def add(self, name: str, account: str = FIRST_ACCOUNT, policy: Mapping[str, Any] | None = None) -> None:
        """Add a user, or give one whose key was taken back a new one.

        The profile has the user's name. A user without a policy may do nothing. Raises ``ValidationError``, or
        ``EntityAlreadyExists`` if the user has a key or is another account's.
        """
        if not _NAME.fullmatch(name) or name in (PROFILE, _DEFAULT) or not ACCOUNT.fullmatch(account):
            raise AwsError(
                "ValidationError",
                f"{name!r} in account {account!r} is no user: a name has up to 64 letters, digits and +=,.@-_, is not "
                f"{PROFILE} or {_DEFAULT}, and an account has twelve digits.",
            )
        with self._records.transaction():
            known = self._found(name)
            if known and (known["access-keys"] or known["account"] != account):
                raise AwsError("EntityAlreadyExists", f"There is a user {name} in account {known['account']}.", 409)
            self._identities.add_user(name, account, policy)
        self._write()

    def set_policy(self, name: str, policy: Mapping[str, Any]) -> None:
        """Give a user a policy in the place of the one before; raises ``NoSuchEntity``, and as ``require_policy``."""
        self._identities.set_policy(name, self._user(name)["account"], policy)

    def remove_key(self, name: str) -> None:
        """Take a user's access key back; raise ``NoSuchEntity`` if there is no such user, or no key."""
        keys = self._user(name)["access-keys"]
        if not keys:
            raise AwsError("NoSuchEntity", f"The user {name} has no access key.", 404)
        for key in keys:
            self._identities.take_back(key)
        self._write()

    def _found(self, name: str) -> dict[str, Any] | None:
        return next((user for user in self._identities.users() if user["user"] == name), None)

    def _user(self, name: str) -> dict[str, Any]:
        known = self._found(name)
        if known is None:
            raise AwsError("NoSuchEntity", f"The user with name {name} cannot be found.", 404)
        return known

    def _write(self) -> None:
        profiles, text, region = ConfigParser(interpolation=None), StringIO(), usual_region()
        for user in self._identities.users():
            names = (PROFILE, _DEFAULT) if user["user"] == FIRST_USER else (user["user"],)
            for key in user["access-keys"][:1]:
                secret = self._identities.secret(key)
                content = {"aws_access_key_id": key, "aws_secret_access_key": secret, "region": region}
                profiles.read_dict(dict.fromkeys(names, content))
        profiles.write(text)
        with translate_errors(self._file.parent):
            replace_file(self._file, text.getvalue().encode())


def usual_region() -> str:
    """Return the region that AWS's clients use by the user's own variables and configuration."""
    own = os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION")
    try:
        own = own or load_config(os.environ.get("AWS_CONFIG_FILE") or "~/.aws/config")["profiles"]["default"]["region"]
    except (BotoCoreError, KeyError):
        return FIRST_REGION
    return str(own) if is_region(str(own)) else FIRST_REGION
