"""The steps of container.md, for the tests with the image and for those with processes in its place."""

from support.docs.pages import Block, block
from support.docs.steps import FIRST_STEPS, Step

(_SAVE_THE_PROGRAM,) = (step for step in FIRST_STEPS if step.block.marks.get("file") == "Main.java")
_READY = """\
{"ts": "…", "level": "INFO", "message": "hsmbridge is ready. The console is at http://127.0.0.1:4566/console. …}"""


def _unprinted(text: str) -> Block:
    """Return a block for a command or an output that the page does not print."""
    return Block(place=__name__, heading="", language="sh", marks={}, text=f"{text}\n")


START = Step(block("container-start"))
LOGIN = Step(block("container-login"), block("container-login-output"))

SIGNING = (
    START,
    LOGIN,
    Step(block("container-key")),
    Step(block("container-sign"), block("container-sign-output")),
    _SAVE_THE_PROGRAM,
    Step(_unprinted("java -cp hsmbridge.jar Main.java")),
)
"""From the start of the container to the Java program's signature."""

LOOKING_AROUND = (
    Step(block("container-commands")),
    Step(block("container-console"), block("container-console-output")),
    Step(_unprinted("docker logs hsm | grep 'is ready'"), _unprinted(_READY)),
    Step(_unprinted("docker exec hsm hsmbridge aws login --format env >hsm.env")),
)
"""What else a reader does with that container."""
