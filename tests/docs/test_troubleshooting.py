"""Each message that the page for trouble quotes has a test that makes a program print it."""

import ast
import shutil
import subprocess
import sys
from functools import cache

import pytest

from support.docs.messages import Message, messages, quoted
from support.paths import TESTS

NOT_WITH_OPENJDK = {
    # Only Oracle's JDK checks a provider's signature. The words are those of javax.crypto.Cipher in both JDKs.
    "JCE cannot authenticate the provider CloudHSM",
}


@cache
def messages_in_tests() -> set[str]:
    """Return the text of each call of ``quoted``."""
    sources = (file.read_text(encoding="utf-8") for file in TESTS.rglob("test_*.py"))
    trees = (ast.parse(source) for source in sources if "support.docs.messages" in source)
    calls = (node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Call))
    return {ast.literal_eval(call.args[0]) for call in calls if ast.unparse(call.func) == "quoted"}


def test_each_message_has_a_test():
    assert messages() - messages_in_tests() == NOT_WITH_OPENJDK


def test_the_page_has_each_message_that_a_test_names():
    """Otherwise only the slow tests would notice."""
    assert messages_in_tests() - messages() == set()


def test_a_message_is_found_only_within_one_line():
    message = Message("Module … not found")

    message.assert_in("Error\nFindException: Module cloudhsm not found, required by signing")
    with pytest.raises(AssertionError):
        message.assert_in("Module cloudhsm\nnot found")


def test_a_shell_outside_the_virtual_environment_lacks_the_command(tmp_path):
    shell = [shutil.which("bash"), "-c", "hsmbridge status"]

    ran = subprocess.run(shell, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=False)

    quoted("command not found").assert_in(ran.stderr)


def test_python_has_no_package_of_the_commands_name(tmp_path):
    python = [sys.executable, "-c", "import hsmbridge"]

    ran = subprocess.run(python, cwd=tmp_path, capture_output=True, text=True, check=False)

    quoted("No module named 'hsmbridge'").assert_in(ran.stderr)
