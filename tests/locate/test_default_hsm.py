"""Commands, Java and C choose the same default HSM."""

import json
import re
import shutil
import subprocess
import sys
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType
from bridge.pkcs11 import build
from bridge.store import open_home
from support.cli.command import ALICE, clean_environment, run
from support.jvm.probe import HSMBRIDGE, Refused
from support.short_folder import short_folder
from support.users import log_in

LABELS = re.compile(r"\b(own|blue|green)\b")


ROWS = (
    ("none", ["own", "blue"], "own"),
    ("none", ["blue"], "blue"),
    ("none", ["blue", "green"], "none"),
    ("green", ["own", "blue", "green"], "green"),
    ("other", ["own", "blue"], "own"),
    ("other", ["blue"], "blue"),
)
"""The configured cluster, the existing HSMs (``own`` is the home's, the others are clusters), and the one in use."""


@pytest.fixture(scope="module")
def hsms(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """Homes whose only key has the home's name as its label."""
    homes = {}
    for name in ("own", "blue", "green"):
        homes[name] = tmp_path_factory.mktemp(name) / "home"
        shutil.copytree(pristine_home, homes[name])
        with closing(open_home(homes[name])) as hsm:
            template = {Attribute.TOKEN: True, Attribute.LABEL: name, Attribute.VALUE_LEN: 16}
            log_in(hsm, "alice").generate_key(MechanismType.AES_KEY_GEN, template)
    return homes


C_PROGRAM = """
import os, sys, pkcs11
with pkcs11.lib(sys.argv[1]).get_token().open(user_pin=f"alice:{os.environ['HSM_PASSWORD']}") as session:
    print([key.label for key in session.get_objects()])
"""


@pytest.mark.parametrize(("first", "existing", "used"), ROWS, ids=str)
def test_all_doors_use_the_same_hsm(hsms, probe, first, existing, used):
    with short_folder() as home, ExitStack() as daemons:
        for name in existing:
            shutil.copytree(hsms[name], home if name == "own" else home / "clusters" / name, dirs_exist_ok=True)
        if first != "none":
            (home / "cloudhsm-jce.cfg").write_text(json.dumps({"clusters": [{"cluster": {"cluster_id": first}}]}))
        for each in (home, *home.glob("clusters/*")):
            daemons.callback(run, each, {}, "serve", "--stop")
        outputs = {"command": run(home, ALICE, "keys").stdout, "java": ""}
        if first != "other":  # with a configuration file C asks the command, which one row shows
            environment = clean_environment(home, {**ALICE, "HSMBRIDGE_COMMAND": str(HSMBRIDGE)})
            program = [sys.executable, "-c", C_PROGRAM, build.MODULE]
            outputs["c"] = subprocess.run(program, env=environment, capture_output=True, text=True).stdout
        for name, value in (("home", home), ("command", HSMBRIDGE), ("autostart", "true")):
            probe("set", f"hsmbridge.{name}", value)
        with suppress(Refused):
            outputs["java"] = probe("labels")
        for name, text in json.loads(run(home, {}, "status", "--json").stdout)["data"]["uses"].items():
            outputs[name] = text.partition(", because")[0].replace(f"{home}/clusters/", "").replace(str(home), "own")
    expected = [] if used == "none" else [used]
    assert {door: LABELS.findall(text) for door, text in outputs.items()} == dict.fromkeys(outputs, expected)
