"""``cluster``: the group, activation, and mutual TLS."""

from __future__ import annotations

from pathlib import Path

import click

from bridge.cli.cloudhsm_cli import cluster_backups, cluster_hsms
from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import approval_option, password_option
from bridge.cli.formats.json import coverage_text
from bridge.cli.session.findings import note_finding
from bridge.cli.session.login import (
    aws_login_role,
    new_password,
    own_login_role,
    session_with_login,
    session_without_login,
)
from bridge.cli.terminal.files import read
from bridge.cli.terminal.options import choice_option, file_option
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.model.quorum import Approval
from bridge.engine.model.settings import MtlsEnforcement, TrustAnchor
from bridge.engine.model.users import FIRST_ADMIN

mtls = group("mtls", "Set mutual TLS between client and HSM.")
cluster = group(
    "cluster",
    "Manage the cluster, its HSMs and mutual TLS.",
    *cluster_hsms.COMMANDS,
    cluster_backups.backup,
    cluster_backups.restore,
    cluster_backups.clone,
    mtls,
)


@cluster.command("activate")
@password_option("The admin's first password")
def activate(password: str | None) -> str:
    """Set the admin's first password. This makes a new HSM usable."""
    with session_without_login() as session:
        first_password = new_password(FIRST_ADMIN, password)
        session.activate(first_password)
    return "Cluster activation successful"


@cluster.command("hsm-info")
def hsm_info() -> dict[str, object]:
    """Describe each HSM: vendor, model, firmware, FIPS state. No login is needed."""
    with session_without_login() as session:
        return {"hsms": session.hsms()}


@mtls.command("register-trust-anchor")
@file_option("--path", required=True, text="PEM file with the CA's certificate, or a chain.")
@approval_option()
def register(path: Path, approval: Approval | None) -> dict[str, object]:
    """Register a CA that issues client certificates. At most two can be registered."""
    with session_with_login(Role.ADMIN) as session:
        anchor = session.register_trust_anchor(read(path), approval=approval)
        return {"trust_anchor": _anchor_json(session, anchor)}


@mtls.command("deregister-trust-anchor")
@click.option("--certificate-reference", required=True, metavar="0x..", help="As shown by list-trust-anchors.")
@approval_option()
def deregister(certificate_reference: str, approval: Approval | None) -> dict[str, str]:
    """Remove a CA that issues client certificates.

    Open connections stay, while AWS drops those with a certificate of that CA.
    """
    try:
        number = int(certificate_reference, 16)
    except ValueError:
        why = f"{certificate_reference!r} is not a certificate reference; list-trust-anchors shows them."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, why, finding=NO_FINDING) from None

    with session_with_login(Role.ADMIN) as session:
        session.deregister_trust_anchor(number, approval=approval)
    return {"message": f"Trust anchor with reference 0x{number:02x} deregistered successfully"}


@mtls.command("list-trust-anchors")
def anchors() -> dict[str, object]:
    """List the CAs that issue client certificates. No login is needed."""
    with session_without_login() as session:
        return {"trust_anchors": [_anchor_json(session, anchor) for anchor in session.trust_anchors()]}


@mtls.command("get-enforcement")
def get_enforcement() -> dict[str, str]:
    """Show whether clients need a certificate.

    `cluster` means yes, `none` no. As with AWS, it needs a login, in either role.
    """
    role = own_login_role()
    with session_with_login(role) if role else session_without_login() as session:
        if role is None and aws_login_role() is None:
            note_finding(session, "enforcement-without-login")
        return {"mtls-enforcement-level": session.mtls_enforcement().value}


@mtls.command("set-enforcement")
@choice_option("--level", MtlsEnforcement, "cluster: clients must have a certificate.")
@approval_option()
def set_enforcement(level: str, approval: Approval | None) -> dict[str, str]:
    """Set whether clients must have a certificate.

    To set the level `cluster`, you must be connected with a client certificate yourself.
    """
    with session_with_login(Role.ADMIN) as session:
        session.set_mtls_enforcement(MtlsEnforcement(level), approval=approval)
    return {"message": f"Mtls enforcement level set to {level.capitalize()} successfully"}


def _anchor_json(session: Session, anchor: TrustAnchor) -> dict[str, str]:
    return {
        "certificate-reference": f"0x{anchor.reference:02x}",
        "certificate": anchor.certificate,
        "cluster-coverage": coverage_text(anchor not in session.partial_anchors()),
    }
