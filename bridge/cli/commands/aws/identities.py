"""The commands of ``hsmbridge aws`` for users, roles and identity providers."""

from __future__ import annotations

import configparser
import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import Findings, allows_any_principal
from bridge.aws.core.records import Records
from bridge.aws.http.server_files import CREDENTIALS, DATABASE, aws_folder, aws_path, container_hint, read_server_info
from bridge.aws.iam.identities import FIRST_ACCOUNT, Identities
from bridge.aws.iam.model import PROVIDER, ROLE, Policy
from bridge.aws.iam.policies import IDENTITY, TRUST, policy_size, principals_of, read_policy
from bridge.aws.state import open_state
from bridge.cli.session.selection import home_command
from bridge.cli.terminal.files import read
from bridge.cli.terminal.help import CommandGroup
from bridge.cli.terminal.options import file_option
from bridge.engine.findings.strict_mode import strictness_from_env
from bridge.quoting import printable
from bridge.server.home_lock import is_served
from bridge.store import default_home
from bridge.store.disk.layout import home_strictness
from bridge.store.home.stored_counts import StoredCounts
from bridge.system.path_checks import exists
from bridge.text import decode_text, json_value, setting

if TYPE_CHECKING:
    from bridge.aws.iam.credentials_file import Profiles

_MAX_POLICY_SIZES = {"user": 6144, "role": 10240, "trust": 2048}
"""AWS's limits for one policy. With AWS a user or role can have several; here one policy stands for all."""


@contextmanager
def open_database() -> Iterator[Records]:
    """Open the server's database, creating it and the home if necessary."""
    _warn_of_endpoint(aws_folder(default_home()))
    with closing(open_state(default_home())) as records:
        yield records


@contextmanager
def existing_database() -> Iterator[Records | None]:
    """Open the server's database for a command that must create nothing; yield None if there is none."""
    folder = aws_path(default_home())
    _warn_of_endpoint(folder)
    if not exists(folder / DATABASE):
        yield None
        return

    with closing(Records(folder / DATABASE)) as records:
        yield records


def _warn_of_endpoint(folder: Path) -> None:
    if setting("HSMBRIDGE_ENDPOINT") and not is_served(folder):
        click.echo(
            f"hsmbridge: This is for the server of {printable(folder)}, which does not run, "
            f"and not for the one that HSMBRIDGE_ENDPOINT names.{container_hint()}",
            err=True,
        )


def _account(option: str | None) -> str:
    if option is not None:
        return option
    with closing(open_state(default_home())) as records:
        return Identities(records).first_account


@contextmanager
def _profiles() -> Iterator[Profiles]:
    from bridge.aws.iam.credentials_file import Profiles

    with open_database() as records:
        profiles = Profiles(records, aws_folder(default_home()) / CREDENTIALS)
        profiles.begin()
        yield profiles


def _read_policy_file(file: Path, purpose: str = "user", any_principal: bool = False) -> Policy:
    """Read and validate a policy, with the running server's options.

    Args:
        purpose: ``user``, ``role`` or ``trust``.
        any_principal: allow unknown users and roles, even if the server does not.

    Raises:
        AwsError: ``MalformedPolicyDocument`` if the policy is invalid or names an unknown principal;
            ``LimitExceeded`` if strict mode refuses its size. The message names the file.
    """
    content = read(file)
    kind = TRUST if purpose == "trust" else IDENTITY

    folder = aws_folder(default_home())
    if is_served(folder):
        server = read_server_info(folder)
        any_principal = server.get("any_principal") or any_principal
        has_test_user = server.get("test_credentials", False)
    else:
        has_test_user = True  # the endpoints of test suites write no server info, and have the user `test`

    with open_database() as records, closing(StoredCounts(folder)) as observations:
        strictness = strictness_from_env().or_stricter(home_strictness(folder))
        findings = Findings(observations, lambda: strictness, any_principal=any_principal)
        principals = Identities(records, tests=has_test_user)
        try:
            policy = read_policy(content, kind)
            if policy_size(json.dumps(policy, ensure_ascii=False)) > _MAX_POLICY_SIZES[purpose]:
                findings.use("big-policy", purpose, "LimitExceeded")

            for group, name in principals_of(policy):
                if not principals.exists(name):
                    text = TRUST.wrong_principal.format(group, name)
                    findings.check_unknown_principal(name, "MalformedPolicyDocument", text)
        except AwsError as error:
            raise AwsError(error.code, f"{file}: {error.message}") from None
    return policy


def _read_access_key(file: Path) -> tuple[str, str]:
    profiles = configparser.ConfigParser(interpolation=None)
    try:
        profiles.read_string(decode_text(read(file)))
        return profiles["default"]["aws_access_key_id"], profiles["default"]["aws_secret_access_key"]
    except configparser.Error, KeyError, ValueError:
        # The parser's own message would quote a line, which may be the secret.
        raise AwsError(
            "ValidationError",
            f"{printable(file)} is not a credentials file: "
            "it needs aws_access_key_id and aws_secret_access_key below [default].",
        ) from None


_name_argument = click.argument("name")
_account_option = click.option(
    "--account",
    metavar="NUMBER",
    help=f"12 digits; by default the first user's: {FIRST_ACCOUNT}, or that of a twin's KMS keys.",
)

identities = CommandGroup()  # `hsmbridge aws` takes over these commands


@home_command(identities, "add-user")
@_name_argument
@_account_option
@file_option("--policy", text="The user's IAM policy; see set-policy.")
def add_user(name: str, account: str | None, policy: Path | None) -> None:
    """Add a user with an access key.

    AWS's clients use the key through the profile NAME. A user without a policy has no permissions. If you removed
    the user's key, this creates a new one.

    Example:
      hsmbridge aws add-user alice --policy auditor.json
      aws --profile alice sts get-caller-identity
    """
    with _profiles() as profiles:
        account = _account(account)
        user_policy = _read_policy_file(policy) if policy else None
        profiles.add(name, account, user_policy)
    click.echo(f"The profile {name} has the user's access key.")


@home_command(identities, "set-policy")
@_name_argument
@click.argument("file", type=click.Path(path_type=Path))
def set_policy(name: str, file: Path) -> None:
    """Replace a user's IAM policy with FILE."""
    with _profiles() as profiles:
        policy = _read_policy_file(file)
        profiles.set_policy(name, policy)


@home_command(identities, "set-key")
@_name_argument
@click.argument("file", type=click.Path(path_type=Path))
def set_key(name: str, file: Path) -> None:
    """Replace a user's access key with another emulator's.

    FILE is a credentials file with the profile default, such as the one that AWS Emulator writes at each start. A
    program can then sign its calls to both emulators with the same key. A key of the real AWS is refused.

    Example:
      hsmbridge aws set-key admin ~/.aws/emulator/9297/emulator_credentials
    """
    with _profiles() as profiles:
        key, secret = _read_access_key(file)
        profiles.set_key(name, key, secret)


@home_command(identities, "remove-key")
@_name_argument
def remove_key(name: str) -> None:
    """Revoke a user's access key."""
    with _profiles() as profiles:
        profiles.remove_key(name)


@home_command(identities, "add-role")
@_name_argument
@file_option("--policy", required=True, text="The role's IAM policy.")
@file_option("--trust", text="The trust policy; by default it trusts the account's users.")
@_account_option
@click.option(
    "--max-session-duration",
    "max_seconds",
    metavar="SECONDS",
    type=click.IntRange(3600, 43200),
    default=3600,
    show_default=True,
    help="The maximum length of a session.",
)
@click.pass_context
def add_role(
    context: click.Context, /, name: str, policy: Path, trust: Path | None, account: str | None, max_seconds: int
) -> None:
    """Add a role, or replace it.

    Programs assume it with STS. Without --trust, any user of the account whose policy allows sts:AssumeRole can.
    NAME may start with a path, as in team/app.

    Example:
      hsmbridge aws add-role app --policy app.json
      aws sts assume-role --role-arn arn:aws:iam::111122223333:role/app --role-session-name test
    """
    any_principal = bool(context.parent and context.parent.params["any_principal"]) or allows_any_principal()
    role_policy = _read_policy_file(policy, "role")
    trust_policy = None
    if trust:
        trust_policy = _read_policy_file(trust, "trust", any_principal)

    with open_database() as records:
        Identities(records).put_role(name, _account(account), role_policy, trust_policy, max_seconds)


@home_command(identities, "remove-role")
@_name_argument
@_account_option
def remove_role(name: str, account: str | None) -> None:
    """Remove a role, and end its sessions."""
    with open_database() as records:
        Identities(records).delete(ROLE, _account(account), name)


_issuer_argument = click.argument("issuer")


@home_command(identities, "add-identity-provider")
@_issuer_argument
@file_option("--keys", required=True, text="Its keys, as a JSON Web Key Set.")
@click.option(
    "--audience",
    "audiences",
    metavar="NAME",
    multiple=True,
    default=("sts.amazonaws.com",),
    show_default=True,
    help="An audience that its tokens may have; can be repeated.",
)
@_account_option
def add_identity_provider(issuer: str, keys: Path, audiences: tuple[str, ...], account: str | None) -> None:
    """Add an OpenID Connect provider that roles can trust.

    Pods and CI jobs get their tokens from such a provider. ISSUER is its URL, as in the tokens.

    Example:
      kubectl get --raw /openid/v1/jwks >jwks.json
      hsmbridge aws add-identity-provider https://kubernetes.default.svc.cluster.local --keys jwks.json
    """
    try:
        key_set = json_value(read(keys))
    except ValueError as error:
        raise AwsError("ValidationError", f"{keys} is not valid JSON: {error}.") from None

    with open_database() as records:
        Identities(records).put_provider(issuer, _account(account), key_set, audiences)


@home_command(identities, "remove-identity-provider")
@_issuer_argument
@_account_option
def remove_identity_provider(issuer: str, account: str | None) -> None:
    """Remove an identity provider, and stop accepting its tokens."""
    with open_database() as records:
        Identities(records).delete(PROVIDER, _account(account), issuer)


@home_command(identities, "list-users")
def list_users() -> None:
    """List the users: name, account, access key."""
    with existing_database() as records:
        if records is None:
            return

        for user in Identities(records).users():
            keys = " ".join(user["access-keys"])
            click.echo(printable(f"{user['user']:24}{user['account']:16}{keys}").rstrip())
