"""A tree's configure tools. Each changes the file of its own component, needs no HSM, and prints nothing."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import deepcopy
from typing import Any, override

import click

from bridge.cli.client.editor import Editor
from bridge.cli.configuration.options import (
    SWITCHES,
    apply_changes,
    c_options,
    cluster_changes,
    cluster_options,
    logging_changes,
    logging_options,
    server_entry,
    switch,
)
from bridge.cli.session.cluster_addresses import describe_addresses
from bridge.cli.session.selection import cluster_id
from bridge.cli.terminal.help import SETTINGS
from bridge.cli.terminal.options import Decorator, options, repeat_variadic_options
from bridge.cli.terminal.output import readable_usage
from bridge.client.configuration import has_address
from bridge.client.tree import Component
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import Entry

_HELP = """hsmbridge in the place of AWS's configure-{name}.

It changes {config}, which everybody can read. The cluster's CA is {ca}, unless you name another.

Example:
  configure-{name} -a 127.0.0.1
  configure-{name} --cluster-id cluster-abcdefghijk --endpoint http://localhost:4566
  configure-{name} --disable-key-availability-check
"""

_Values = Mapping[str, Any]  # of the options, by name


class _Command(click.Command):
    """A command that takes several addresses after one ``-a``, and refuses a second ``-a``, as AWS's tools do."""

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if sum(argument.startswith("-a") for argument in args) > 1:
            raise click.UsageError("the argument '-a' cannot be used multiple times: write -a FIRST SECOND.", ctx)

        commands = self.commands if isinstance(self, click.Group) else ()
        return super().parse_args(ctx, repeat_variadic_options(args, ["-a"], commands))


class _Group(click.Group, _Command):
    command_class = _Command


def run(component: Component, arguments: Sequence[str]) -> None:
    """Run a component's configure tool, and exit: with 1 after a refusal, which goes to standard error."""
    name = component.tool.name
    try:
        with readable_usage():
            _tool(component).main(arguments, prog_name=name, obj=component)
    except HsmError as error:
        click.echo(f"{name}: {error.message}", err=True)
        raise SystemExit(1) from None


def _tool(component: Component) -> click.Group:
    text = _HELP.format(name=component.name, config=component.config, ca=component.tree.ca)
    version = click.version_option(component.tree.sdk_version(), "-V", "--version", message="%(prog)s %(version)s")
    own = options(cluster_options, *_further_options(component))

    @click.group(cls=_Group, help=text, invoke_without_command=True, context_settings=SETTINGS)
    @_cluster_option("The cluster, whose addresses are looked up unless -a gives them.", required=False)
    @own
    @logging_options
    @version
    @click.pass_context
    def tool(context: click.Context, /, **values: Any) -> None:
        if context.invoked_subcommand is None:
            _configure(component, values)
        elif any(value not in (None, ()) for value in values.values()):
            raise click.UsageError(f"Give options after {context.invoked_subcommand}.")

    @tool.command("add-cluster", help="Add a cluster, for programs that use several.")
    @_cluster_option("The cluster, whose addresses are looked up unless -a gives them.", required=True)
    @own
    def add_cluster(**values: Any) -> None:
        changes = _changes(values)
        servers = changes.get("servers", [])
        Editor(component).update(lambda file: _apply(file.added_cluster(values["cluster_id"], servers), changes))

    @tool.command("remove-cluster", help="Remove a cluster from the file. Its HSMs and its keys stay.")
    @_cluster_option("The cluster; by default the one without identifier.", required=False)
    def remove_cluster(cluster_id: str | None) -> None:
        Editor(component).update(lambda file: file.remove_cluster(cluster_id))

    return tool


def _cluster_option(text: str, *, required: bool) -> Decorator:
    return click.option("--cluster-id", type=cluster_id, metavar="ID", required=required, help=text)


def _further_options(component: Component) -> list[Decorator]:
    """Return the options that differ from those of ``hsmbridge configure``, or from tool to tool."""
    names = [name for name in SWITCHES if component.name == "jce" or name != "clear-key-extraction-in-software"]
    switches = [switch(name, SWITCHES[name]) for name in names]
    if component.name == "pkcs11":
        return [*switches, c_options]
    return switches


def _configure(component: Component, values: _Values) -> None:
    changes = _changes(values)

    def change(file: Editor) -> None:
        before = deepcopy(file.content)
        _apply(file.chosen_cluster(values["cluster_id"]), changes)
        file.content.setdefault("logging", {}).update(logging_changes(values))

        # A mounted tree outlives its container, so a second start repeats the calls that came before add-cluster.
        if component.name == "cli" and len(file.clusters()) > 1 and file.content != before:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"{file.path} has several clusters, so only add-cluster and remove-cluster change it, as with AWS. "
                f"It has {file.names()}.",
            )

    Editor(component).update(change)


def _changes(values: _Values) -> Entry:
    """Translate the options into changes to a cluster's entry, with the servers that DescribeClusters names."""
    changes = cluster_changes(values)
    for name in SWITCHES:
        key = name.replace("-", "_")
        if values.get(key) is not None:
            changes.setdefault("options", {})[f"enable_{key}"] = values[key]

    identifier = values["cluster_id"]
    if identifier:
        changes["cluster_id"] = identifier
    if identifier and "servers" not in changes:
        addresses = describe_addresses(identifier, values["endpoint"], values["region"])
        if addresses:
            changes["servers"] = [server_entry(address) for address in addresses]
    return changes


def _apply(cluster: Entry, changes: Entry) -> None:
    """Change a cluster's entry. If there was no endpoint to ask for its servers, it must have them already."""
    identifier = changes.get("cluster_id")
    is_known = has_address(cluster) and cluster.get("cluster_id", identifier) == identifier
    if identifier and "servers" not in changes and not is_known:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The addresses of the cluster {identifier} are not known, and hsmbridge never asks the real AWS. "
            "Name its server in AWS_ENDPOINT_URL or with --endpoint, as in http://localhost:4566, "
            "or give the addresses with -a.",
        )

    apply_changes(cluster, changes)
