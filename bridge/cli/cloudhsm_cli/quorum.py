"""``quorum token-sign``: tokens, and how many approvals they need."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import click

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option
from bridge.cli.formats.json import reference
from bridge.cli.formats.token_files import write_token
from bridge.cli.session.login import session_with_login, session_without_login
from bridge.cli.terminal.options import choice_option
from bridge.cli.terminal.output_files import output_option
from bridge.engine import Role
from bridge.engine.limits import MAX_QUORUM, MIN_QUORUM
from bridge.engine.model.quorum import ADMIN_SERVICES, KEY_SERVICES, Approval, Service, TokenInfo

tokens = group("token-sign", "Manage tokens, and how many approvals they need.")
quorum = group("quorum", "Require several users to approve an operation.", tokens)


@tokens.command("generate")
@choice_option("--service", Service, "The service that the token is for.")
@output_option("--token", required=True, text="File for the unsigned token.")
@filter_option(required=False, text="For key-usage and key-management: the key, as for `key list`.")
def generate(service: str, token: Path, filter: KeyFilter) -> dict[str, str]:
    """Make a token, which approvers sign outside the HSM.

    A token ends with its login, so make it and use it in `hsmbridge interactive`.

    The file has one token for the whole cluster, while AWS writes one for each HSM.

    Example:
      hsmbridge quorum token-sign generate --service user --token token.json
      hsmbridge quorum token-sign generate --service key-usage --filter attr.label=signer --token token.json
    """
    chosen = Service(service)
    of_key = bool(filter.terms)
    if (chosen in KEY_SERVICES) is not of_key:
        raise click.UsageError(f"--filter is required for {' and '.join(KEY_SERVICES)}, and not allowed otherwise.")

    role = Role.CRYPTO_USER if of_key else Role.ADMIN
    with session_with_login(role) as session:
        key = None
        if of_key:
            key = filter.one(session)
        approval_data = session.generate_token(chosen, key)
        write_token(token, chosen, approval_data, key)
    return {"path": str(token)}


@tokens.command("list")
def list_() -> dict[str, object]:
    """List the tokens that have not expired."""
    with session_with_login(Role.ADMIN) as session:
        found = session.tokens()

    of_keys = Counter((token.name, token.service, token.key) for token in found if token.key is not None)
    keyed = [
        {"username": name, "service": service.value, "key-reference": reference(key), "minimum-token-count": count}
        for (name, service, key), count in of_keys.items()
    ]
    return {"tokens": [_token_json(token) for token in found if token.key is None] + keyed}


def _token_json(token: TokenInfo) -> dict[str, object]:
    return {
        "username": token.name,
        "service": token.service.value,
        "approvals-required": {"value": token.required},
        "number-of-approvals": {"value": token.approvals},
        "token-timeout-seconds": {"value": token.expires_in},
        "cluster-coverage": "full",
    }


@tokens.command("delete")
@choice_option("--scope", ["user", "all"], "user: your own tokens.")
def delete(scope: str) -> str:
    """Delete your tokens, or everybody's."""
    with session_with_login(Role.ADMIN) as session:
        session.delete_tokens(everybodys=scope == "all")
    return "Deletion of quorum token(s) successful"


@tokens.command("list-quorum-values")
def list_values() -> dict[str, int]:
    """List how many approvals each service needs. 1 means none. No login is needed."""
    with session_without_login() as session:
        return {service.value: value for service, value in session.quorum_values().items()}


@tokens.command("set-quorum-value")
@choice_option("--service", ADMIN_SERVICES, "The service.")
@click.option("--value", required=True, type=int, help=f"How many approvals, {MIN_QUORUM} to {MAX_QUORUM}; 1 for none.")
@approval_option()
def set_value(service: str, value: int, approval: Approval | None) -> str:
    """Set how many approvals a service needs. There must be enough admins to give them."""
    with session_with_login(Role.ADMIN) as session:
        session.set_quorum_value(Service(service), value, approval=approval)
    return "Set Quorum Value successful"


@tokens.command("list-timeouts")
def list_timeouts() -> dict[str, int]:
    """List after how many seconds tokens expire.

    `generated` is for a token without enough approvals, `approved` for one that has them. No login is needed.
    """
    with session_without_login() as session:
        return session.timeouts()._asdict()


@tokens.command("set-timeout")
@click.option("--generated", type=int, metavar="SECONDS", help="For every token: 1 to 86400.")
@click.option("--approved", type=int, metavar="SECONDS", help="For an approved token; stored, but has no effect.")
def set_timeout(generated: int | None, approved: int | None) -> str:
    """Set after how many seconds tokens expire. A timeout that you omit is unchanged.

    Example:
      hsmbridge quorum token-sign set-timeout --generated 900
    """
    if generated is None and approved is None:
        raise click.UsageError("Give --generated, --approved, or both.")

    with session_with_login(Role.ADMIN) as session:
        session.set_timeouts(generated, approved)
    return "Set token timeout successful"
