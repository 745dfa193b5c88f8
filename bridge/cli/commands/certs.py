"""``hsmbridge certs``: TLS certificates of the daemon and its clients."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import click
from cryptography import x509

from bridge.ca.authority import Authority, Client
from bridge.cli.session.envelope import JsonGroup
from bridge.cli.session.selection import home_command
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import file_option, host_option
from bridge.store import default_home, require_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import CERTIFICATES

_host_option = host_option("A name or address of the server besides localhost, 127.0.0.1 and ::1; may be repeated.")


@click.group(cls=JsonGroup, epilog=environment("HSMBRIDGE_HOME"))
def certs() -> None:
    """Manage the TLS certificates of `hsmbridge serve --listen`: a private CA, the server and its clients.

    They are stored in the subfolder certs of the home. A client needs three files: ca.crt, client.crt and
    client.key. To certify a key in the HSM, such as for signing jars, use `hsmbridge certificate`.

    Example:
      hsmbridge certs create --host hsm.example.org
      hsmbridge certs client build-server
    """


@home_command(certs)
@_host_option
def create(hosts: tuple[str, ...]) -> dict[str, object]:
    """Make a CA, valid for ten years, and the server's certificate, valid for 825 days."""
    with _authority() as authority:
        certificate = authority.create(hosts, datetime.now(UTC))
        return _server_json(authority, certificate)


@home_command(certs)
@_host_option
def renew(hosts: tuple[str, ...]) -> dict[str, object]:
    """Renew the server's certificate, with the same CA. A running daemon uses it at once.

    It covers the same hosts as the old one, unless you give --host.
    """
    with _authority() as authority:
        certificate = authority.renew(hosts, datetime.now(UTC))
        return _server_json(authority, certificate)


@home_command(certs)
@click.argument("name")
@file_option("--out", metavar="FOLDER", text="Output folder; by default certs/clients/NAME in the home.")
def client(name: str, out: Path | None) -> dict[str, object]:
    """Make a key and a certificate, valid for 825 days, for the client NAME.

    It writes client.key, client.crt and ca.crt. Keep client.key secret: anybody who has it can connect to the daemon
    and try to log in.
    """
    with _authority() as authority:
        if out is not None:
            out = out.absolute()
        issued, folder = authority.issue(name, out, datetime.now(UTC))
    return {**_client_json(issued), "folder": str(folder)}


@home_command(certs, "list")
def list_() -> dict[str, object]:
    """List the client certificates, including revoked ones."""
    with _authority() as authority:
        return {"clients": [_client_json(each) for each in authority.clients()]}


@home_command(certs)
@click.argument("name")
def revoke(name: str) -> dict[str, object]:
    """Revoke the certificate of the client NAME. New connections are refused at once; open ones stay."""
    with _authority() as authority:
        revoked = authority.revoke(name, datetime.now(UTC))
        return {"revoked": [_client_json(each) for each in revoked]}


@contextmanager
def _authority() -> Iterator[Authority]:
    home = default_home()
    with translate_errors(home):
        require_home(home)
        yield Authority(home / CERTIFICATES)


def _server_json(authority: Authority, certificate: x509.Certificate) -> dict[str, object]:
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return {
        "folder": str(authority.folder),
        "hosts": [str(name.value) for name in names],
        "expires": _format_time(certificate.not_valid_after_utc),
    }


def _client_json(issued: Client) -> dict[str, object]:
    revoked = None
    if issued.revoked:
        revoked = _format_time(issued.revoked)

    return {
        "name": issued.name,
        "serial": issued.serial,
        "sha256": issued.fingerprint,
        "expires": _format_time(issued.expires),
        "revoked": revoked,
    }


def _format_time(moment: datetime) -> str:
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")
