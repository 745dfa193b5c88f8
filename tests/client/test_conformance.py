"""The commands of docs/conformance.md. There is no real cluster, so a tree stands in for AWS's client."""

import shlex
import sys

from support.client_trees import Tree
from support.docs.pages import Block, block
from support.paths import ROOT

ONE_OF_EACH_INTERFACE = "AesKeySizeInBits aes_key_of_64_bits aes_key_of_8_bytes"


def run(tree: Tree, command: Block, options: str = "") -> str:
    runner = shlex.join([sys.executable, str(ROOT / "tests/facts/run.py")])
    text = command.text.replace("/opt/cloudhsm", shlex.quote(str(tree.root)))
    text = text.replace(".venv/bin/python tests/facts/run.py", runner)
    return tree.ok("sh", "-c", f"{text.rstrip()} {options}")


def test_the_checks_run_against_an_installed_client(tree):
    output = run(tree, block("conformance-run"), f"--yes --only {ONE_OF_EACH_INTERFACE}")

    block("conformance-output").assert_shows(output)


def test_classes_are_compared_without_a_cluster(new_tree):
    run(new_tree, block("conformance-classes"))

    assert "## Public classes" in (new_tree.root.parent / "facts.md").read_text()
