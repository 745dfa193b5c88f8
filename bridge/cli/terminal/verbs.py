"""The table of verbs: module, command name and summary. A verb's module is imported on first use."""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from typing import Any, NamedTuple, override

import click

from bridge.cli.terminal.help import HelpGroup
from bridge.cli.terminal.loading import loading_modules


class Verb(NamedTuple):
    """A row of the table: where the command is, and its line in the help."""

    location: str  # MODULE:NAME, below bridge.cli
    summary: str


COMMANDS = {
    "login": Verb("cloudhsm_cli.login:login", "Log in to interactive mode, or check a password."),
    "logout": Verb("cloudhsm_cli.login:logout", "Log out of interactive mode."),
    "interactive": Verb("cloudhsm_cli.interactive:interactive", "Run several commands in one session."),
    "cluster": Verb("cloudhsm_cli.cluster:cluster", "Manage the cluster, its HSMs and mutual TLS."),
    "user": Verb("cloudhsm_cli.user:user", "Manage users."),
    "quorum": Verb("cloudhsm_cli.quorum:quorum", "Require several users to approve an operation."),
    "key": Verb("cloudhsm_cli.key:key", "Make, change and delete keys, with JSON output."),
    "crypto": Verb("cloudhsm_cli.crypto:crypto", "Sign and verify."),
}
"""The commands of cloudhsm-cli, also available in interactive mode (user guide, "cloudhsm_cli-reference")."""

GROUPS = {
    "Start here": {
        "demo": Verb("commands.demo:demo", "Sign a jar, and see what would fail in production."),
        "init": Verb("commands.init:init", "Create an HSM: its admin and its first crypto user."),
        "keytool": Verb("commands.jdk_tools:keytool", "Run the JDK's keytool with the provider registered."),
        "jarsigner": Verb("commands.jdk_tools:jarsigner", "Run the JDK's jarsigner with the provider registered."),
    },
    "Keys, certificates and the HSM": {
        "keys": Verb("commands.keys:keys", "Show your keys in a table; `key` changes them."),
        "update": Verb("commands.update.command:update", "Bring a home up to hsmbridge.properties."),
        "import": Verb("commands.import_:import_", "Import keys from JKS, JCEKS, PKCS#12, PEM or DER files."),
        "certificate": Verb("commands.certificate:certificate", "Certify a key in the HSM, such as a signing key."),
        "status": Verb("commands.status:status", "Show which HSM is used, and whether its daemon runs."),
        "configure": Verb("commands.configure:configure", "Show or change the settings of an HSM."),
        "strict": Verb("commands.strict:strict", "Show or change whether a home refuses what AWS refuses."),
        "audit": Verb("commands.audit:audit", "Show the audit log, or check that nobody changed it."),
    },
    "Your programs and tests": {
        "java": Verb("commands.jdk_tools:java", "Run a Java program with the provider registered."),
        "jar": Verb("commands.jdk_tools:jar", "Print the path of the provider's jar."),
        "serve": Verb("commands.serve:serve", "Serve the HSM to programs that plain java runs."),
        "certs": Verb("commands.certs:certs", "Set up TLS between the daemon and remote programs."),
        "report": Verb("commands.report:report", "Show whether your tests would pass in production."),
        "fault": Verb("commands.fault:fault", "Make HSMs slow, busy or unreachable, for tests."),
        "temporary": Verb("commands.temporary:temporary", "Make HSMs for tests, and remove them when the tests end."),
        "speed": Verb("commands.speed:speed", "Benchmark hsmbridge and its alternatives."),
    },
    "The commands of cloudhsm-cli": COMMANDS,
    "AWS's services and other clients": {
        "aws": Verb("commands.aws.command:aws", "Serve AWS's own API to its CLI, its SDKs and Terraform."),
        "xks": Verb("commands.xks:xks", "Let AWS KMS use the HSM as an external key store."),
        "pkcs11": Verb("commands.pkcs11.command:pkcs11", "Print the path of the PKCS#11 module, for C programs."),
        "install-client": Verb("client.install:install_client", "Install hsmbridge in the place of AWS's client."),
        "cloudhsm_mgmt_util": Verb(
            "client_sdk3.cloudhsm_mgmt_util:cloudhsm_mgmt_util",
            "Manage each HSM with client SDK 3 commands.",
        ),
        "key_mgmt_util": Verb(
            "client_sdk3.key_mgmt_util:key_mgmt_util", "Make and use keys with client SDK 3 commands."
        ),
    },
}
"""All verbs, under their headings in the help."""

VERBS = {name: verb for group in GROUPS.values() for name, verb in group.items()}

_SERVERS = ("aws", "serve")
_SERVER_WORDS = {
    "start": "Use `hsmbridge serve` for the HSM's daemon, or `hsmbridge aws` for AWS's API and console.",
    "stop": "Use `hsmbridge serve --stop` for the HSM's daemon, or `hsmbridge aws --stop` for AWS's API and console.",
    "restart": "Stop it with `hsmbridge serve --stop` or `hsmbridge aws --stop`, and run that command without --stop.",
    "status": "Use `hsmbridge status` for the HSM's daemon, or `hsmbridge aws --status` for AWS's API and console.",
}
"""What people expect after the name of a server."""

_OTHER_WORDS = {
    **{word: remedy for word, remedy in _SERVER_WORDS.items() if word not in VERBS},
    "console": "Use `hsmbridge aws console`.",
    "list": "Use `hsmbridge keys` or `hsmbridge user list`.",
    "users": "Use `hsmbridge user list`.",
    "logs": "Use `hsmbridge audit show` for the HSM's log.",
    "twin": "Use `hsmbridge init --twin FOLDER`.",
    "version": "Use `hsmbridge --version`.",
}
"""What people expect from other tools, and the verb of hsmbridge for it. A similar spelling would mislead them."""


class Verbs(HelpGroup):
    """A group that imports a verb's module when the verb is used."""

    def __init__(self, verbs: Mapping[str, Verb] = VERBS, **attributes: Any) -> None:
        super().__init__(**attributes)
        self._verbs = verbs

    @override
    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(self._verbs)

    @override
    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in self._verbs:
            return None

        module, _, name = self._verbs[cmd_name].location.partition(":")
        with loading_modules():
            command: click.Command = getattr(importlib.import_module(f"bridge.cli.{module}"), name)
        return command

    @override
    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        # Read the table, so that help imports no verb.
        with formatter.section("Commands"):
            formatter.write_dl([(name, verb.summary) for name, verb in self._verbs.items()])

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        word, *rest = args
        if self._verbs is VERBS:
            if word in _OTHER_WORDS:
                raise click.UsageError(f"No such command {word!r}. {_OTHER_WORDS[word]}", ctx)
            if word in _SERVERS and rest and rest[0] in _SERVER_WORDS:
                raise click.UsageError(f"No such command '{word} {rest[0]}'. {_SERVER_WORDS[rest[0]]}", ctx)
        if not word.startswith("-") and word not in self._verbs:
            raise click.exceptions.NoSuchCommand(word, possibilities=self._verbs, ctx=ctx)

        return super().resolve_command(ctx, args)
