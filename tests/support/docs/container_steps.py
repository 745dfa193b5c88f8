"""The steps of container.md, for the tests with the image and for those with processes in its place."""

from dataclasses import replace

from support.docs.pages import block
from support.docs.steps import Step

START = Step(block("container-start"))
LOGIN = Step(block("container-login"), block("container-login-output"))

SIGNING = (
    START,
    LOGIN,
    Step(block("container-key")),
    Step(block("container-sign"), block("container-sign-output")),
    Step(replace(block("container-program"), marks={"file": "Main.java"})),
    Step(block("container-java")),
)
"""From the start of the container to the Java program's signature."""

LOOKING_AROUND = (
    Step(block("container-commands")),
    Step(block("container-console"), block("container-console-output")),
    Step(block("container-logs"), block("container-logs-output")),
    Step(block("container-env-file")),
)
"""What else the page does with that container."""
