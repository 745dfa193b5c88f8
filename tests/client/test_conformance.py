"""The commands of docs/testing/probe.md, and tests/facts/run.py. A client tree stands in for AWS's client."""

import json
import re
import shlex
import sys

from support.cli.command import run as hsmbridge
from support.client_trees import Tree
from support.docs.pages import block
from support.mounting import with_own_opt
from support.needs import needs
from support.paths import ROOT

ONE_OF_EACH_INTERFACE = "AesKeySizeInBits aes_key_of_64_bits aes_key_of_8_bytes"
RUN_ALL = (
    ".venv/bin/python tests/facts/run.py --jar /opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar"
    " --module /opt/cloudhsm/lib/libcloudhsm_pkcs11.so --cli /opt/cloudhsm/bin/cloudhsm-cli"
)


def run(tree: Tree, command: str, options: str = "") -> str:
    runner = shlex.join([sys.executable, str(ROOT / "tests/facts/run.py")])
    text = command.replace("/opt/cloudhsm", shlex.quote(str(tree.root)))
    text = text.replace(".venv/bin/python tests/facts/run.py", runner)
    return tree.ok("sh", "-c", f"{text.rstrip()} {options}")


def copy_probe(tree: Tree, monkeypatch) -> None:
    monkeypatch.chdir(tree.root.parent)
    _, *arguments = block("probe-file").text.split()
    assert hsmbridge(tree.root.with_name("no-home"), {}, *arguments).exit_code == 0


@needs("mount")
def test_the_probe_finds_the_installed_client(tree, monkeypatch, tmp_path):
    copy_probe(tree, monkeypatch)
    command = [*block("probe-run").text.split(), "--yes", "--only", "AesKeySizeInBits"]

    output = tree.ok(*with_own_opt(tmp_path, tree.root), *command)

    block("probe-output").assert_shows(output.rpartition("It was measured against hsmbridge")[0])
    assert json.loads((tree.root.parent / "hsmbridge-probe.json").read_text())["emulated"] is True


def test_the_checks_run_against_an_installed_client(tree):
    output = run(tree, RUN_ALL, f"--yes --only {ONE_OF_EACH_INTERFACE}")

    assert re.findall(r"(?m)^Conformance checks for (\w+): \d+ with (.+)$", output) == [
        ("java", "cloudhsm-jce-5.18.1.jar"),
        ("pkcs11", "libcloudhsm_pkcs11.so"),
        ("cli", "cloudhsm-cli"),
    ]
    assert "The report is in facts.md." in output
    clients = json.loads((tree.root.parent / "facts.json").read_text())["clients"]
    assert clients == {"java": "5.18.0", "pkcs11": "5.18", "cli": "5.18.1"}


def test_classes_are_compared_without_a_cluster(new_tree, monkeypatch):
    copy_probe(new_tree, monkeypatch)

    output = run(new_tree, block("probe-classes").text)

    assert "0 with another signature" in output
    block("probe-classes-output").assert_part_of(output)
