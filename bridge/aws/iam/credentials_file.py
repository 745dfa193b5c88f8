"""Users and their profiles in the file that AWS's clients read through ``AWS_SHARED_CREDENTIALS_FILE``."""

from __future__ import annotations

import os
import re
from configparser import ConfigParser
from io import StringIO
from pathlib import Path

from botocore.configloader import load_config
from botocore.exceptions import BotoCoreError

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import is_region
from bridge.aws.core.records import Place, Records
from bridge.aws.iam.identities import (
    ACCOUNT,
    FIRST_ACCOUNT,
    FIRST_REGION,
    Identities,
    UserSummary,
    region_variable,
    twin_place,
)
from bridge.aws.iam.model import Policy
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import replace_file

FIRST_USER = "admin"  # may do everything

# The first user has two profiles. A user's own configuration can override "default", but not "hsmbridge".
PROFILE = "hsmbridge"
_DEFAULT = "default"

_NAME = re.compile(r"[\w+=,.@-]{1,64}", re.ASCII)


class Profiles:
    """The users of all accounts. Names are unique across accounts, and each user has at most one access key."""

    def __init__(self, records: Records, file: Path) -> None:
        self._records = records
        self._identities = Identities(records)
        self._file = file

    def begin(self) -> None:
        """Add the first user if there is none, and write the file."""
        if not self._identities.users():
            self._identities.add_user(FIRST_USER, self._identities.first_account)
        self._identities.migrate()
        self._write()

    def add(self, name: str, account: str = FIRST_ACCOUNT, policy: Policy | None = None) -> None:
        """Add a user with a profile of the same name, or give a new key to a user whose key was revoked.

        Args:
            policy: with None, an existing user keeps the old policy, and a new user has no permissions.

        Raises:
            AwsError: ``ValidationError`` for an invalid name or account; ``EntityAlreadyExists`` if the user has a key
                or is in another account; ``MalformedPolicyDocument`` for an invalid policy.
        """
        if not _NAME.fullmatch(name) or name in (PROFILE, _DEFAULT) or not ACCOUNT.fullmatch(account):
            raise AwsError(
                "ValidationError",
                f"{name!r} in account {account!r} is not a valid user: "
                f"a name has up to 64 letters, digits and +=,.@-_, and is not {PROFILE} or {_DEFAULT}; "
                "an account has twelve digits.",
            )

        with self._records.transaction():
            user = self._find(name)
            if user and (user["access-keys"] or user["account"] != account):
                raise AwsError("EntityAlreadyExists", f"The user {name} exists in account {user['account']}.", 409)
            self._identities.add_user(name, account, policy)
        self._write()

    def set_policy(self, name: str, policy: Policy) -> None:
        """Replace a user's policy.

        Raises:
            AwsError: ``NoSuchEntity`` if the user is missing; ``MalformedPolicyDocument`` for an invalid policy.
        """
        user = self._require_user(name)
        self._identities.set_policy(name, user["account"], policy)

    def set_key(self, name: str, key: str, secret: str) -> None:
        """Replace a user's access key.

        Raises:
            AwsError: ``NoSuchEntity`` if the user is missing; see also :meth:`Identities.put_key`.
        """
        with self._records.transaction():
            user = self._require_user(name)
            self._identities.put_key(name, user["account"], key, secret)
            for old in set(user["access-keys"]) - {key}:
                self._identities.revoke_key(old)
        self._write()

    def remove_key(self, name: str) -> None:
        """Revoke a user's access key.

        Raises:
            AwsError: ``NoSuchEntity`` if the user or the key is missing.
        """
        keys = self._require_user(name)["access-keys"]
        if not keys:
            raise AwsError("NoSuchEntity", f"The user {name} has no access key.", 404)

        for key in keys:
            self._identities.revoke_key(key)
        self._write()

    def _find(self, name: str) -> UserSummary | None:
        return next((user for user in self._identities.users() if user["user"] == name), None)

    def _require_user(self, name: str) -> UserSummary:
        user = self._find(name)
        if user is None:
            raise AwsError("NoSuchEntity", f"The user with name {name} cannot be found.", 404)
        return user

    def _write(self) -> None:
        profiles = ConfigParser(interpolation=None)
        region = first_place(self._records).region
        for user in self._identities.users():
            if not user["access-keys"]:
                continue

            key = user["access-keys"][0]
            secret = self._identities.secret(key)
            content = {"aws_access_key_id": key, "aws_secret_access_key": secret, "region": region}
            if user["user"] == FIRST_USER:
                profiles.read_dict({PROFILE: content, _DEFAULT: content})
            else:
                profiles.read_dict({user["user"]: content})

        text = StringIO()
        profiles.write(text)
        with translate_errors(self._file.parent):
            replace_file(self._file, text.getvalue().encode())


def first_place(records: Records) -> Place:
    """Return the account of the first user, and the region that clients use unless they name one.

    A twin's region replaces that of the user's variables and configuration, because its keys and cluster are there.
    """
    return twin_place(records) or Place(FIRST_ACCOUNT, usual_region())


def usual_region() -> str:
    """Return the region that the user's own variables and configuration select."""
    region = region_variable()
    config = os.environ.get("AWS_CONFIG_FILE") or "~/.aws/config"
    try:
        region = region or load_config(config)["profiles"]["default"]["region"]
    except BotoCoreError, KeyError:
        return FIRST_REGION

    if is_region(str(region)):
        return str(region)
    return FIRST_REGION
