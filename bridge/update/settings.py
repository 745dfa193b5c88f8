"""Compare a cluster's shape, switches and declared findings with the file."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from bridge.client.machine_files import read_options
from bridge.cluster import Cluster
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import Power
from bridge.production.declarations import Declarations, Reasons
from bridge.production.home_declarations import DECLARED, declare, declared_in
from bridge.properties.settings import Properties
from bridge.properties.switches import ENGINE_SWITCHES, command_line
from bridge.quoting import for_shell, some_labels
from bridge.store.disk.layout import C_FILE, CONFIG_FILE, options_for_hsm
from bridge.twin.plan import Plan
from bridge.update.changes import Changes


class Shape(NamedTuple):
    """The type, the mode and the number of HSMs that are wanted; None stands for any."""

    hsm_type: HsmType | None
    mode: Mode | None
    hsms: int | None

    def over(self, plan: Plan) -> Shape:
        """Return these options with what the plan's properties or twin say of the others."""
        properties, twin = plan.properties, plan.production
        return Shape(
            self.hsm_type or properties.hsm_type or (twin.hsm_type if twin else None),
            self.mode or properties.mode or (twin.mode if twin else None),
            self.hsms or plan.hsms,
        )


def compare_shape(cluster: Cluster, wanted: Shape, changes: Changes) -> None:
    """Name a type, a mode or a number of HSMs that differs."""
    settings = cluster.settings
    remedy = "Only a new home can have another type or mode. To keep this one, give its own with --hsm-type and --mode."
    if wanted.hsm_type not in (None, settings.hsm_type):
        changes.differs(f"The HSMs are of the type {settings.hsm_type}, not {wanted.hsm_type}.", remedy)
    if wanted.mode not in (None, settings.mode):
        changes.differs(f"The cluster's mode is {settings.mode}, not {wanted.mode}.", remedy)

    hsms = count_hsms(cluster)
    if wanted.hsms not in (None, hsms):
        remedy = "`hsmbridge cluster add-hsm` and `cluster remove-hsm` change that. To keep it, give it with --hsms."
        changes.differs(f"The number of HSMs is {hsms}, not {wanted.hsms}.", remedy)


def count_hsms(cluster: Cluster) -> int:
    """Return the number of HSMs, with the stopped ones."""
    return sum(hsm.membership.power is not Power.REMOVED for hsm in cluster.all())


def compare_switches(cluster: Cluster, properties: Properties, changes: Changes) -> None:
    """Name the switches of the file that are not in effect. Some weaken the keys that exist, so none is added."""
    home = cluster.home
    for component, options, file in (("jce", properties.jce, CONFIG_FILE), ("pkcs11", properties.pkcs11, C_FILE)):
        present = read_options(home, component)
        for key, value in (options or {}).items():
            # Outside a tree, `hsmbridge configure` keeps some switches in the HSM.
            if setting := ENGINE_SWITCHES.get(key):
                is_in_effect = value in (getattr(cluster.settings, setting), present.get(key))
                where = options_for_hsm(home)
            else:
                is_in_effect = present.get(key, False) == value
                where = f" --config {for_shell(home / file)}"

            if not is_in_effect:
                switch = command_line(component, {key: value})
                changes.differs(f"configure-{component} lacks {switch}.", f"Run `hsmbridge configure{where} {switch}`.")


def add_declarations(home: Path, wanted: Declarations, changes: Changes) -> None:
    """Add the lines ``accept``, ``expect`` and ``reject`` that a home lacks, and name those that only it has.

    Raises:
        HsmError: if the disk fails.
    """

    def merged(verb: str, of_file: Reasons, of_home: Reasons) -> Reasons:
        changes.add("findings", [f"{verb}.{name}" for name in of_file if name not in of_home])
        if further := [f"{verb}.{name}" for name in of_home if name not in of_file]:
            remedy = f"Delete {for_shell(home / DECLARED)}, and update again."
            changes.differs(f"The home also follows {some_labels(further)}, which the file lacks.", remedy)
        return {**of_file, **of_home}

    present = declared_in(home)
    accepted = merged("accept", wanted.accepted, present.accepted)
    expected = merged("expect", wanted.expected, present.expected)
    declare(home, Declarations.of_file(accepted, expected, merged("reject", wanted.rejected, present.rejected)))
