"""The commands of ``hsmbridge aws`` for users, roles and identity providers."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bridge.aws.additions import Additions, allows_any_principal
from bridge.aws.errors import AwsError
from bridge.aws.identities import PROVIDER, ROLE, Identities
from bridge.aws.policies import IDENTITY, TRUST, policy_size, principals_of, read_policy
from bridge.aws.records import Records
from bridge.aws.server_files import CREDENTIALS, DATABASE, aws_folder, read_server_info
from bridge.cli.connection import home_command
from bridge.cli.file_io import read
from bridge.cli.help import CommandGroup
from bridge.cli.options import file_option
from bridge.engine.strictness import Strictness, strictness_from_env
from bridge.quoting import printable
from bridge.server.home_lock import is_served
from bridge.store import default_home
from bridge.store.use_counts import Uses

if TYPE_CHECKING:
    from bridge.aws.credentials_file import Profiles

_LONGEST = {"user": 6144, "role": 10240, "trust": 2048}
"""The characters of one policy with AWS. Users and roles can have several there, and here one that stands for all."""


@contextmanager
def aws_records() -> Iterator[Records]:
    """Open what the server keeps."""
    with closing(Records(aws_folder(default_home()) / DATABASE)) as records:
        yield records


@contextmanager
def _profiles() -> Iterator[Profiles]:
    from bridge.aws.credentials_file import Profiles

    with aws_records() as records:
        profiles = Profiles(records, aws_folder(default_home()) / CREDENTIALS)
        profiles.begin()
        yield profiles


def _policy_in(file: Path, purpose: str = "user") -> Any:
    """Return the policy of a user or a role, or a trust policy, if the server's options allow it.

    A refusal names the file.
    """
    content, folder = read(file), aws_folder(default_home())
    served = read_server_info(folder) if is_served(folder) else {}
    strictness = strictness_from_env().or_stricter(Strictness(served.get("as_aws", Strictness.OFF)))
    with aws_records() as records, closing(Uses(folder)) as uses:
        additions = Additions(uses, strictness, any_principal=served.get("any_principal") or allows_any_principal())
        # The endpoints of test suites leave no facts, and know the user `test`.
        known = Identities(records, tests=served.get("test_credentials", not served))
        try:
            policy = read_policy(content, TRUST if purpose == "trust" else IDENTITY)
            if policy_size(json.dumps(policy, ensure_ascii=False)) > _LONGEST[purpose]:
                additions.use("big-policy", purpose, "LimitExceeded")
            for group, name in principals_of(policy):
                if not known.exists(name):
                    additions.check_unknown_principal(
                        name, "MalformedPolicyDocument", TRUST.wrong_principal.format(group, name)
                    )
        except AwsError as error:
            raise AwsError(error.code, f"{file}: {error.message}") from None
    return policy


_name_argument = click.argument("name")
_account_option = click.option(
    "--account", metavar="NUMBER", default="111122223333", show_default=True, help="Twelve digits."
)

identities = CommandGroup()
"""Has these commands, for ``aws`` to take over."""


@home_command(identities, "add-user")
@_name_argument
@_account_option
@file_option("--policy", text="What the user may do; see set-policy.")
def add_user(name: str, account: str, policy: Path | None) -> None:
    """Add a user with an access key.

    AWS's clients use the key with the profile NAME. The user may do nothing before there is a policy. A user whose key
    you removed gets a new one.

    Example:
      hsmbridge aws add-user alice --policy auditor.json
      aws --profile alice sts get-caller-identity
    """
    with _profiles() as profiles:
        profiles.add(name, account, _policy_in(policy) if policy else None)
    click.echo(f"The profile {name} has the user's access key.")


@home_command(identities, "set-policy")
@_name_argument
@click.argument("file", type=click.Path(path_type=Path))
def set_policy(name: str, file: Path) -> None:
    """Give a user the IAM policy in FILE.

    It takes the place of the one before.
    """
    with _profiles() as profiles:
        profiles.set_policy(name, _policy_in(file))


@home_command(identities, "remove-key")
@_name_argument
def remove_key(name: str) -> None:
    """Take a user's access key back."""
    with _profiles() as profiles:
        profiles.remove_key(name)


@home_command(identities, "add-role")
@_name_argument
@file_option("--policy", required=True, text="What the role may do.")
@file_option("--trust", text="Who may assume it; by default the account's users.")
@_account_option
@click.option(
    "--max-session-duration",
    "longest",
    metavar="SECONDS",
    type=click.IntRange(3600, 43200),
    default=3600,
    show_default=True,
    help="How long a session can last.",
)
def add_role(name: str, policy: Path, trust: Path | None, account: str, longest: int) -> None:
    """Add a role, or replace it.

    Programs assume it with STS. Without --trust, every user of the account can whose own policy allows sts:AssumeRole.
    NAME may have a path before it, as in team/app.

    Example:
      hsmbridge aws add-role app --policy app.json
      aws sts assume-role --role-arn arn:aws:iam::111122223333:role/app --role-session-name test
    """
    with aws_records() as records:
        Identities(records).put_role(
            name, account, _policy_in(policy, "role"), _policy_in(trust, "trust") if trust else None, longest
        )


@home_command(identities, "remove-role")
@_name_argument
@_account_option
def remove_role(name: str, account: str) -> None:
    """Remove a role, and end its sessions."""
    with aws_records() as records:
        Identities(records).delete(ROLE, account, name)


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
    help="For whom its tokens are; may be repeated.",
)
@_account_option
def add_identity_provider(issuer: str, keys: Path, audiences: tuple[str, ...], account: str) -> None:
    """Let roles trust the web identities of an OpenID Connect provider.

    Pods and CI jobs have tokens of one. ISSUER is its URL, as in the tokens.

    Example:
      kubectl get --raw /openid/v1/jwks >jwks.json
      hsmbridge aws add-identity-provider https://kubernetes.default.svc.cluster.local --keys jwks.json
    """
    try:
        found = json.loads(read(keys))
    except ValueError:
        raise AwsError("ValidationError", f"{keys} is no JSON.") from None
    with aws_records() as records:
        Identities(records).put_provider(issuer, account, found, audiences)


@home_command(identities, "remove-identity-provider")
@_issuer_argument
@_account_option
def remove_identity_provider(issuer: str, account: str) -> None:
    """Take no more tokens of an identity provider."""
    with aws_records() as records:
        Identities(records).delete(PROVIDER, account, issuer)


@home_command(identities, "list-users")
def list_users() -> None:
    """List the users: name, account, access key."""
    with aws_records() as records:
        for user in Identities(records).users():
            click.echo(printable(f"{user['user']:24}{user['account']:16}{' '.join(user['access-keys'])}").rstrip())
