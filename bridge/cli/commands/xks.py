"""``hsmbridge xks``: the external key store proxy and its access keys."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from bridge.aws.http.server_files import ServerInfo, read_server_info
from bridge.cli.commands.aws.command import NOT_RUNNING, require_extra
from bridge.cli.commands.serve import listen_address
from bridge.cli.session.login import credentials
from bridge.cli.session.prompts import ask_passphrase
from bridge.cli.session.selection import home_command, hsm_home, hsm_options
from bridge.cli.terminal.help import CommandGroup, environment
from bridge.cli.terminal.options import file_option
from bridge.engine import Role
from bridge.quoting import printable
from bridge.server import control, home_lock
from bridge.system.shells import SHELL

if TYPE_CHECKING:
    from bridge.aws.xks.credentials import Credentials
    from bridge.server.listeners import Address


@click.group(
    cls=CommandGroup,
    invoke_without_command=True,
    epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "CLOUDHSM_PIN", "HSM_USER", "HSM_PASSWORD"),
)
@hsm_options
@click.option("--listen", type=listen_address, metavar="[HOST:]PORT", help="Where to serve; by default 127.0.0.1:2226.")
@file_option("--certificate", text="Certificate of the server, with those of its CAs.")
@file_option("--key", text="Private key of that certificate.")
@file_option("--client-ca", text="Require a client certificate from one of these CAs.")
@click.option("--client-name", metavar="NAME", help="Common name in the clients' certificate.")
@click.option("--foreground", is_flag=True, help="Run in the foreground and log to standard error.")
@click.option("--stop", is_flag=True, help="Stop the server.")
@click.option("--status", is_flag=True, help="Show whether the server runs; the exit code is 3 if it does not.")
@click.pass_context
def xks(
    context: click.Context,
    listen: Address | None,
    certificate: Path | None,
    key: Path | None,
    client_ca: Path | None,
    client_name: str | None,
    foreground: bool,
    stop: bool,
    status: bool,
) -> None:
    """Serve the HSM's AES keys to AWS KMS.

    Starts an external key store proxy in the background, unless one is running. Prints variables with its address and
    with the file of its first access key. It serves the keys of the crypto user who logs in, by their labels. Without
    --certificate, it uses the certificate that `hsmbridge certs create` makes. Its files are in the folder xks of the
    home; serve.log has every request.

    A key must be AES-256, with encrypt and decrypt. Its label can have up to 128 letters, digits, dots, underscores and
    hyphens. To rotate it, create another key with the same label: the newest encrypts, and the older ones still
    decrypt. To rotate an access key, run add-key, give the new one to KMS, and run remove-key. A renewed certificate
    needs no restart.

    Example:
      hsmbridge key generate-symmetric aes --label orders --key-length-bytes 32 \\
          --attributes encrypt=true decrypt=true
      eval "$(hsmbridge xks)"
      hsmbridge xks --stop
    """
    require_extra()
    if context.invoked_subcommand:
        return
    if (certificate is None) != (key is None) or (client_ca is None) != (client_name is None):
        raise click.UsageError("Use --certificate together with --key, and --client-ca with --client-name.")

    from bridge.aws.xks.server import ADDRESS, Clients, Files, Options, create_launcher, path_of

    folder = path_of(hsm_home())
    if stop:
        if not control.stop(folder):
            click.echo("hsmbridge: No proxy runs.", err=True)
        return
    if status:
        _show_status(context, folder)
        return

    files = None
    if certificate and key:
        files = Files(certificate.absolute(), key.absolute())
    clients = None
    if client_ca and client_name:
        clients = Clients(client_ca.absolute(), client_name)
    options = Options(listen or ADDRESS, files, clients)

    if home_lock.is_served(folder) and options == Options() and not foreground:
        _print_variables(read_server_info(folder, "xks"))
        return

    home = hsm_home()
    login = credentials(Role.CRYPTO_USER, home)
    launcher = create_launcher(home, ask_passphrase, login.log_in, options)
    if foreground:
        launcher.serve(_print_variables)
    else:
        details = launcher.start()
        _print_variables(details)


def _print_variables(details: ServerInfo) -> None:
    for name, value in details["variables"].items():
        click.echo(SHELL.export(name, str(value)))


def _show_status(context: click.Context, folder: Path) -> None:
    if not home_lock.is_served(folder):
        click.echo("No proxy runs: `hsmbridge xks` starts one.")
        context.exit(NOT_RUNNING)

    details = read_server_info(folder, "xks")
    click.echo(f"The proxy is at {details['url']} (pid {details['pid']}), since {details['started']}.")


def _credentials() -> Credentials:
    from bridge.aws.xks.server import credentials

    return credentials(hsm_home())


@home_command(xks, "add-key", where=hsm_options)
def add_key() -> None:
    """Create another access key, and print its file.

    The proxy accepts it immediately. The other keys stay valid.
    """
    file = _credentials().add()
    click.echo(printable(file))


@home_command(xks, "list-keys", where=hsm_options)
def list_keys() -> None:
    """List the access keys with their files, the oldest first."""
    for key, file in _credentials().files().items():
        click.echo(printable(f"{key:32}{file}"))


@home_command(xks, "remove-key", where=hsm_options)
@click.argument("key")
def remove_key(key: str) -> None:
    """Remove the access key KEY.

    The proxy rejects it immediately. `hsmbridge xks list-keys` lists the keys.
    """
    _credentials().remove(key)
