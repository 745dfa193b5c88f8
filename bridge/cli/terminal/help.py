"""Help pages: their layout, generated examples, and the list of environment variables."""

from __future__ import annotations

import inspect
import re
import textwrap
from collections.abc import Iterator, Mapping
from typing import Any, override

import click

SETTINGS: dict[str, Any] = {"max_content_width": 100, "help_option_names": ["-h", "--help"]}

_TABLE = re.compile(r"(?:\A|(?<=\n\n))(?=\S.*\n +\S)")
"""Matches the start of a paragraph whose second line is indented."""

_EXAMPLE = re.compile(r"Example:\n((?: +.*\n?)+)")

_WIDTH = 90
_LINE_CONTINUATION = " \\\n      "
_NO_BREAK_SPACE = "\xa0"

_VALUES = {
    "--certificate-reference": "0x01",
    "--data": "aGVsbG8=",
    "--filter": "attr.label=kek",
    "--hash-function": "sha256",
    "--iv": "0x000102030405060708090a0b",
    "--key-filter": "attr.label=signer",
    "--key-length-bytes": "32",
    "--level": "cluster",
    "--mgf": "mgf1-sha256",
    "--payload-filter": "attr.label=data",
    "--private-attributes": "sign=true",
    "--public-attributes": "verify=true",
    "--public-key": "officer.pem",
    "--role": "crypto-user",
    "--salt-length": "32",
    "--signature-path": "data.sig",
    "--signed-token": "token.json",
    "--tag-length-bits": "128",
    "--username": "alice",
    "--value": "2",
    "--wrapping-filter": "attr.label=kek",
    "ISSUER": "https://kubernetes.default.svc.cluster.local",
    "FOLDER": "/srv/hsm-2",
    "HSM": "127.0.1.2",
    "NAME": "alice",
    "TIME": "7d",
}
"""Example values of options and arguments. Others get their first choice, or their placeholder."""

_EXAMPLE_OPTIONS = ("--data", "--signature-path", "--public-attributes", "--private-attributes")
"""Options that appear in examples although they are not required."""

_RSA_KEKS = {"--wrapping-filter": "attr.label=kek-pub", "--filter": "attr.label=kek-priv"}
_COMMAND_VALUES: Mapping[str, Mapping[str, str]] = {
    "generate-symmetric generic-secret": {"--label": "secret"},
    "generate-asymmetric-pair ml-dsa": {"--public-label": "mldsa-pub", "--private-label": "mldsa-priv"},
    "wrap": {"--path": "data.wrapped"},
    "unwrap": {"--data": "", "--data-path": "data.wrapped", "--label": "copy"},
    "sign ecdsa": {"--key-filter": "attr.label=ec-priv"},
    "sign ed25519": {"--key-filter": "attr.label=ed-priv"},
    "sign ed25519ph": {"--key-filter": "attr.label=ed-priv"},
    "sign ml-dsa": {"--key-filter": "attr.label=mldsa-priv"},
    "sign rsa-pkcs-pss": {"--key-filter": "attr.label=priv"},
    "verify ecdsa": {"--key-filter": "attr.label=ec-pub"},
    "verify ed25519": {"--key-filter": "attr.label=ed-pub"},
    "verify ed25519ph": {"--key-filter": "attr.label=ed-pub"},
    "verify ml-dsa": {"--key-filter": "attr.label=mldsa-pub"},
    "verify rsa-pkcs": {"--key-filter": "attr.label=pub"},
    "verify rsa-pkcs-pss": {"--key-filter": "attr.label=pub"},
    "wrap rsa-aes": _RSA_KEKS,
    "wrap rsa-oaep": _RSA_KEKS,
    "wrap rsa-pkcs": _RSA_KEKS,
    "unwrap rsa-aes": _RSA_KEKS,
    "unwrap rsa-oaep": _RSA_KEKS,
    "unwrap rsa-pkcs": _RSA_KEKS,
    "mtls register-trust-anchor": {"--path": "ca.crt"},
    "import masked-object": {"--path": "data.masked"},
    "aws remove-role": {"NAME": "app"},
    "aws set-policy": {"FILE": "auditor.json"},
    "aws share-key": {"ARN": '"$KEY_ARN" 444455556666'},
    "xks remove-key": {"KEY": '"$OLD_KEY"'},
    "user create": {"--username": "bob"},
    "user delete": {"--username": "bob"},
    "key share": {"--username": "bob"},
    "key unshare": {"--username": "bob"},
}
"""Example values for one group or command, so that each example finds its key or user. An empty value is omitted."""

_GROUP_EXAMPLES = {
    "user": "create",
    "sign": "rsa-pkcs",
    "verify": "rsa-pkcs",
    "wrap": "aes-no-pad",
    "unwrap": "aes-no-pad",
}
"""The command whose example a group shows, if that is not its first command."""


class Help(click.HelpFormatter):
    """Keeps the line breaks of examples and tables, which click would otherwise rewrap."""

    @override
    def write_text(self, text: str) -> None:
        super().write_text(_TABLE.sub("\b\n", text))


class HelpGroup(click.Group):
    """A group that accepts ``help COMMAND`` for ``COMMAND --help``, as cloudhsm-cli does."""

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if args[:1] == ["help"]:
            args = [*args[1:], "--help"]
        return super().parse_args(ctx, args)


class Command(click.Command):
    """A command whose help always has an example: from its docstring, or else built from its required options."""

    @override
    def format_help_text(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        super().format_help_text(ctx, formatter)
        if not _EXAMPLE.search(self.help or ""):
            formatter.write_paragraph()
            with formatter.indentation():
                formatter.write_text(f"Example:\n{self.example(ctx)}")

    def example(self, ctx: click.Context) -> str:
        """Return the indented lines of the example. A group uses that of its first command."""
        if found := _EXAMPLE.search(inspect.cleandoc(self.help or "")):
            return found[1]

        if isinstance(self, click.Group) and not self.invoke_without_command:
            name = _GROUP_EXAMPLES.get(str(self.name)) or self.list_commands(ctx)[0]
            first = self.commands[name]
            if not isinstance(first, Command):
                return ""
            return first.example(click.Context(first, ctx, name))

        # An option stays on one line with its value.
        parts = [f"  {ctx.command_path}", *self._example_arguments(ctx)]
        words = " ".join(part.replace(" ", _NO_BREAK_SPACE) for part in parts)
        lines = textwrap.wrap(words, _WIDTH, break_on_hyphens=False)
        return _LINE_CONTINUATION.join(lines).replace(_NO_BREAK_SPACE, " ")

    def _example_arguments(self, ctx: click.Context) -> Iterator[str]:
        group, command = ("", *ctx.command_path.split())[-2:]
        own = {**_COMMAND_VALUES.get(group, {}), **_COMMAND_VALUES.get(f"{group} {command}", {})}

        for parameter in self.params:
            name = ""
            if isinstance(parameter, click.Option):
                name = parameter.opts[0]
            is_shown_by_default = parameter.required or name in _EXAMPLE_OPTIONS
            if not own.get(name, is_shown_by_default):
                continue

            placeholder = parameter.make_metavar(ctx)
            value = own.get(name or placeholder) or _VALUES.get(name or placeholder, placeholder)
            if isinstance(parameter.type, click.Choice) and value not in parameter.type.choices:
                value = parameter.type.choices[0]
            yield f"{name} {value}".lstrip()


class CommandGroup(click.Group):
    """A group whose commands all have an example."""

    command_class = Command


_MEANINGS = {
    "HSMBRIDGE_HOME": "the home: the folder with your HSMs",
    "HSMBRIDGE_HOST": "HOST or HOST:PORT at which others reach this server; by default localhost",
    "HSMBRIDGE_PASSPHRASE": "the passphrase of the HSM's master key, if it has one",
    "HSMBRIDGE_BACKUP_PASSPHRASE": "the passphrase of the backup",
    "HSMBRIDGE_CLUSTERS": "homes of other clusters, each as identifier=folder, separated by colons",
    "HSMBRIDGE_ENDPOINT": "the daemon that has the HSM, instead of a home",
    "HSMBRIDGE_TLS_CA_DATA": "the certificate of that daemon's CA, in Base64 or PEM",
    "HSMBRIDGE_AS_AWS": "true: refuse what AWS refuses; limits: apply its limits too; false: new clusters do neither",
    "HSMBRIDGE_ANY_PRINCIPAL": "true: policies and grants may name users and roles that do not exist",
    "HSMBRIDGE_SDK_VERSION": "the version of AWS's client",
    "HSMBRIDGE_RATE": "requests per second in production",
    "HSMBRIDGE_REPORT_VERBOSE": "true: the report has all operations, and more notes",
    "HSMBRIDGE_REPORT_FOLDER": "the folder for the report in JSON, SARIF and Markdown",
    "HSMBRIDGE_REPORT": "the file for the report in JSON",
    "HSMBRIDGE_RUN": "names the run of tests, so that no other run's file counts",
    "HSMBRIDGE_CONFIG": "the configuration file",
    "HSMBRIDGE_CACHE": "the folder for files that make the next start faster; by default your cache",
    "HSMBRIDGE_APPROVAL_FILE": "the file in which approvers sign, for a key that needs approvals",
    "CLOUDHSM_ROLE": "admin or crypto-user: the role to log in with",
    "CLOUDHSM_PIN": "user:password for cloudhsm-cli's commands and xks; takes precedence",
    "HSM_USER": "the crypto user",
    "HSM_PASSWORD": "the crypto user's password",
    "HSMBRIDGE_ADMIN_PASSWORD": "the password of the user admin",
    "HSMBRIDGE_NEW_PASSWORD": "the password that a command sets",
    "HSMBRIDGE_SOURCE_PASSWORD": "the password of FILE; it may be empty",
    "HSMBRIDGE_KEY_PASSWORD": "the passwords of keys in FILE that have their own, one per line",
    "HSMBRIDGE_KEYSTORE_PASSWORD": "the password of the keystore file, 6 characters or more",
    "JAVA_HOME": "the JDK; by default the one on the PATH",
    "TMPDIR": "the folder of temporary HSMs",
}

AS_CRYPTO_USER = (
    "HSMBRIDGE_HOME",
    "HSMBRIDGE_PASSPHRASE",
    "HSMBRIDGE_ENDPOINT",
    "HSMBRIDGE_TLS_CA_DATA",
    "HSMBRIDGE_AS_AWS",
    "HSM_USER",
    "HSM_PASSWORD",
)
"""The variables of a command that logs in as the crypto user, in a home or at a daemon."""


def environment(*names: str) -> str:
    """Return the last section of a help page, which explains these variables."""
    width = max(map(len, names))
    rows = [f"  {name:{width}}  {_MEANINGS[name]}" for name in names]
    return "\n".join(["", "Environment:", *rows])
