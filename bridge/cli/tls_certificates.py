"""``hsmbridge certs``: who may reach the daemon over TLS."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import click
from cryptography import x509

from bridge.ca.authority import Authority, Client
from bridge.cli.connection import home_command
from bridge.cli.help import environment
from bridge.cli.json_envelope import JsonGroup
from bridge.cli.options import file_option, host_option
from bridge.store import default_home, require_home
from bridge.store.errors import translate_errors
from bridge.store.home import CERTIFICATES

_host_option = host_option(
    "A name or address of the server besides localhost, 127.0.0.1 and ::1; may be given several times."
)


@click.group(cls=JsonGroup, epilog=environment("HSMBRIDGE_HOME"))
def certs() -> None:
    """Manage the certificates of `hsmbridge serve --listen`: a private CA, the server's, and clients'.

    They are in the folder certs of the HSM's folder. A client needs three files: ca.crt, client.crt and client.key.
    To make a certificate for a key in the HSM, which signs jars, use `hsmbridge certificate`.

    Example:
      hsmbridge certs create --host hsm.example.org
      hsmbridge certs client build-server
    """


@home_command(certs)
@_host_option
def create(hosts: tuple[str, ...]) -> dict[str, object]:
    """Make a CA, valid for ten years, and the server's certificate, valid for 825 days."""
    with _authority() as authority:
        return _server(authority, authority.create(hosts, datetime.now(UTC)))


@home_command(certs)
@_host_option
def renew(hosts: tuple[str, ...]) -> dict[str, object]:
    """Make a new certificate for the server, of the same CA. A running daemon uses it at once.

    It is for the same hosts as the old one, unless you give --host.
    """
    with _authority() as authority:
        return _server(authority, authority.renew(hosts, datetime.now(UTC)))


@home_command(certs)
@click.argument("name")
@file_option(
    "--out",
    metavar="FOLDER",
    text="Folder for client.key, client.crt and ca.crt; by default certs/clients/NAME in the HSM's folder.",
)
def client(name: str, out: Path | None) -> dict[str, object]:
    """Make a key and a certificate, valid for 825 days, for a client that you call NAME.

    Keep client.key secret: whoever has it can connect to the daemon and try to log in.
    """
    with _authority() as authority:
        issued, folder = authority.issue(name, out and out.absolute(), datetime.now(UTC))
    return {**_shown(issued), "folder": str(folder)}


@home_command(certs, "list")
def list_() -> dict[str, object]:
    """List the clients' certificates, also the revoked ones."""
    with _authority() as authority:
        return {"clients": [_shown(each) for each in authority.clients()]}


@home_command(certs)
@click.argument("name")
def revoke(name: str) -> dict[str, object]:
    """Revoke the certificate of the client NAME.

    A running daemon refuses it at once for new connections. Open connections stay.
    """
    with _authority() as authority:
        return {"revoked": [_shown(each) for each in authority.revoke(name, datetime.now(UTC))]}


@contextmanager
def _authority() -> Iterator[Authority]:
    home = default_home()
    with translate_errors(home):
        require_home(home)
        yield Authority(home / CERTIFICATES)


def _server(authority: Authority, certificate: x509.Certificate) -> dict[str, object]:
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return {
        "folder": str(authority.folder),
        "hosts": [str(name.value) for name in names],
        "expires": _time(certificate.not_valid_after_utc),
    }


def _shown(issued: Client) -> dict[str, object]:
    return {
        "name": issued.name,
        "serial": issued.serial,
        "sha256": issued.fingerprint,
        "expires": _time(issued.expires),
        "revoked": issued.revoked and _time(issued.revoked),
    }


def _time(moment: datetime) -> str:
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")
