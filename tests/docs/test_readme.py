"""The README's examples, each the way that it shows them."""

import json
import re

import pytest
import yaml

from support.docs.pages import block, text_of
from support.docs.reader import GO_ON, reader
from support.docs.steps import FIRST_STEPS

PROGRAM = """
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.*;
import java.security.*;
import javax.crypto.*;

public class Main {
  public static void main(String[] args) throws Exception {
    LINES
  }
}
"""


def test_ci_runs_the_first_commands_and_the_linters():
    """`make test` cannot run itself."""
    commands = [*block("demo-and-test").text.splitlines(), "make lint"]
    workflow = yaml.safe_load(text_of(".github/workflows/test.yml"))
    on_github = [step.get("run") for step in workflow["jobs"]["test"]["steps"]]
    on_a_new_machine = re.findall(
        r"(?m)(?:^| as_user )(make \w+)(?:$| )", text_of(".ci/demo") + text_of(".ci/first-steps")
    )

    assert set(commands) <= set(on_github)
    assert set(commands) <= set(on_a_new_machine)


@pytest.mark.programs
@pytest.mark.parametrize("java", ["hsmbridge java", "java"], ids=["jpype", "socket"])
def test_the_java_lines_create_a_key_with_their_attributes(java):
    with reader() as newcomer:
        (newcomer.folder / "Main.java").write_text(PROGRAM.replace("LINES", block("readme-attributes").text))
        newcomer.types(
            FIRST_STEPS[0],
            GO_ON,
            'javac -cp "$(hsmbridge jar)" Main.java',
            f'{java} -cp "$(hsmbridge jar):." Main',
            "hsmbridge report --check",
        )
        listed = json.loads(newcomer.types("hsmbridge key list --verbose"))

    (key,) = listed["data"]["matched_keys"]
    expected = {"label": "orders", "key-length-bytes": 32, "token": True, "extractable": False}
    assert {name: key["attributes"][name] for name in expected} == expected


@pytest.mark.programs
def test_the_python_test_passes_without_a_finding():
    with reader() as newcomer:
        (newcomer.folder / "test_key.py").write_text(block("readme-pytest").text)
        output = newcomer.types("pytest test_key.py")

    assert "1 passed" in output
    assert "Nothing was used that AWS is known to refuse." in output


@pytest.mark.smoke
def test_keytool_and_jarsigner_need_only_a_new_hsm():
    with reader() as newcomer:
        # tests/tools/test_from_wheel.py types the first command too, and answers its questions.
        signing = block("readme-signing").text.removeprefix("hsmbridge init\n")
        jar = "echo hello >hello.txt && jar --create --file app.jar hello.txt"
        output = newcomer.types(FIRST_STEPS[0], jar, signing, "hsmbridge report --check")

    assert "jar signed." in output
