"""The examples in help texts: each is parsed by its command, and the quick ones are typed into a shell.

test_help.py runs those that sign, verify, wrap and unwrap.
"""

import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from textwrap import dedent

import click
import pytest

from bridge.cli import cli
from cli.terminal.commands import ALL
from support.cli.command import ADMIN, ALICE, run
from support.docs.reader import Reader, reader

pytestmark = pytest.mark.programs

VARIABLES = {
    **ALICE,
    **ADMIN,
    "HSMBRIDGE_NEW_PASSWORD": "a new password",
    "HSMBRIDGE_BACKUP_PASSPHRASE": "the passphrase of a backup",
}
LOG_IN = "export HSMBRIDGE_HOME=$PWD/hsm-1 " + shlex.join(map("=".join, VARIABLES.items()))

OWN_VALUES = {
    "/srv/": "$PWD/",
    "admin:...": '"admin:$HSMBRIDGE_ADMIN_PASSWORD"',
    "alice:...": '"alice:$HSM_PASSWORD"',
    "HSM_PASSWORD=...": 'HSM_PASSWORD="$HSM_PASSWORD"',
}
"""What a reader replaces in an example."""

SIGNER = (
    "hsmbridge key generate-asymmetric-pair ec --curve secp256r1 --public-label pub --private-label signer "
    "--private-attributes sign=true"
)


def example_in(help_text: str) -> str:
    return dedent(help_text.partition("Example:\n")[2].partition("\n\n")[0]).replace("\\\n", "")


def example_of(*command: str) -> str:
    return example_in(run(Path("unused"), {}, *command, "--help").stdout)


def with_own_values(script: str) -> str:
    for shown, own in OWN_VALUES.items():
        script = script.replace(shown, own)
    return script


def examples(*commands: str) -> str:
    """Return the examples of commands as one script."""
    return with_own_values("\n".join(example_of(*command.split()) for command in commands))


def parse(arguments: list[str], command: click.Command = cli, parent: click.Context | None = None) -> None:
    """Check the commands, options and values of a command line, without running it."""
    context = command.make_context(command.name, arguments, parent)
    if isinstance(command, click.Group) and context._protected_args:
        _, inner, rest = command.resolve_command(context, [*context._protected_args, *context.args])
        assert inner is not None
        parse(rest, inner, context)


@pytest.mark.parametrize("command", [(), *ALL], ids=" ".join)
def test_an_example_is_a_complete_command_line(command, tmp_path, monkeypatch):
    # Parsing an option can set these, so let monkeypatch restore them.
    monkeypatch.setenv("HSMBRIDGE_HOME", str(tmp_path))
    monkeypatch.setenv("HSMBRIDGE_AS_AWS", "")
    monkeypatch.chdir(tmp_path)
    for name in ("ca.crt", "client.crt", "client.key"):  # `configure` looks for them while it parses
        Path(name).touch()

    calls = re.findall(r"\bhsmbridge ([^\n|<>)]+)", example_of(*command))

    assert calls
    for arguments in map(shlex.split, calls):
        parse(arguments)
        assert not {"FILE", "NAME", "TEXT", "KEY", "ARN", "ID", "DIR"}.intersection(arguments)


@pytest.fixture
def user() -> Iterator[Reader]:
    with reader() as somebody:
        yield somebody


def test_examples_of_clusters(user):
    user.types(
        LOG_IN,
        examples("cluster create", "cluster add-hsm", "cluster list", "cluster hsm-info", "fault"),
        examples("cluster stop-hsm", "cluster start-hsm", "cluster remove-hsm"),
        examples("cluster backup", "cluster restore", "audit verify"),
    )


def test_examples_of_users_and_keys(user):
    user.types(
        LOG_IN,
        "hsmbridge init",
        examples("cluster clone", "login", "logout", "user create", "user list", "key generate-symmetric aes"),
        SIGNER,
        examples("keys", "key list", "key share", "key unshare", "user replicate", "key replicate"),
        examples("key set-attribute", "key delete", "user delete", "user change-password"),
    )


def test_examples_of_certificates_and_configuration(user):
    user.types(
        LOG_IN,
        "hsmbridge init",
        examples("certs create", "certs client", "certs list", "certs renew", "certs revoke"),
        "cp $HSMBRIDGE_HOME/certs/clients/alice/* .",
        examples("cluster mtls register-trust-anchor", "cluster mtls list-trust-anchors"),
        examples("cluster mtls deregister-trust-anchor", "cluster mtls get-enforcement"),
        examples("configure", "configure add-cluster", "configure remove-cluster"),
    )


def test_example_of_install_client_works_for_somebody_who_has_an_hsm(user):
    script = examples("install-client").replace("--ready", "--ready --listen 4566 --hsm-ports 2223")

    user.types(LOG_IN, "hsmbridge init", "trap 'hsmbridge aws --stop' EXIT", script)


def test_help_of_the_client_tree_lists_each_variable_on_its_own_line(user):
    shown = user.types("hsmbridge install-client --prefix tree", "tree/bin/cloudhsm-cli user list --help")

    assert re.search(r"\n\n  Environment:\n    CLOUDHSM_ROLE .*\n    CLOUDHSM_PIN ", shown)


def test_examples_of_the_client_tree(user):
    user.types("hsmbridge install-client --prefix tree")
    configure = example_in(user.types("tree/bin/configure-jce --help"))
    cloudhsm_cli = example_in(user.types("tree/bin/cloudhsm-cli --help"))

    user.types(
        LOG_IN,
        "trap 'hsmbridge aws --stop' EXIT",
        'eval "$(hsmbridge aws --ready --listen 4566 --hsm-ports 2223 --cluster-id cluster-abcdefghijk)"',
        "hsmbridge install-client --prefix tree --configure",
        "PATH=$PWD/tree/bin:$PATH",
        configure,
        # The reader maps this port to a free one.
        with_own_values(cloudhsm_cli).replace("127.0.0.1", "127.0.0.1:2223"),
    )
