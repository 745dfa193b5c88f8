"""What a page asks its reader to do: type commands, save files, and see their output."""

import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import PurePosixPath

from support.docs.pages import Block, blocks

FIRST_PAGE = "docs/first-steps.md"

_INIT_WITH_ANSWERS = """\
HSMBRIDGE_ADMIN_PASSWORD="$(openssl rand -hex 12)" HSM_USER=newcomer HSM_PASSWORD="$(openssl rand -hex 12)" \\
    hsmbridge init --keep-login
"""
"""A script has no terminal for the command's questions. tests/tools/test_from_wheel.py answers them in one."""

_FIRST_SECTIONS = ("Create an HSM", "Sign a jar", "Use it from a Java program")


@dataclass(frozen=True)
class Step:
    """A block to type or to save, and the block that shows its output, if there is one."""

    block: Block
    output: Block | None = None

    @property
    def creates_the_hsm(self) -> bool:
        """Whether this is the first step of a page, which a reader who has an HSM leaves out."""
        return self.block.text == "hsmbridge init\n"

    @property
    def script(self) -> str:
        """The step for bash, under ``set -e``."""
        marks = self.block.marks
        if self.creates_the_hsm:
            return _INIT_WITH_ANSWERS
        if "file" in marks:
            file = PurePosixPath(marks["file"])
            return f"mkdir -p {file.parent}\nprintf %s {shlex.quote(self.block.text)} >{file}"
        if "exit" in marks:
            return f"{self.block.text.rstrip()} && exit_code=0 || exit_code=$?\ntest $exit_code = {marks['exit']}"
        return self.block.text


def steps_in(found: list[Block]) -> list[Step]:
    """Return the steps among blocks. A block with an ``id`` is left to the test that names it."""
    result = []
    for block, following in zip_longest(found, found[1:]):
        is_command = block.language == "sh" and not block.marks.keys() & {"id", "from"}
        if is_command and following and "output" in following.marks:
            result.append(Step(block, following))
        elif is_command or "file" in block.marks:
            result.append(Step(block))
    return result


def steps(page: str) -> list[Step]:
    return steps_in(blocks(page))


def needed_by(some: Iterable[Step]) -> list[str]:
    """Return the outside programs that steps need, as needs.py names them."""
    return sorted({name for step in some for name in step.block.marks.get("needs", "").split(",") if name})


FIRST_STEPS = [step for step in steps(FIRST_PAGE) if step.block.heading in _FIRST_SECTIONS]
"""Create an HSM, sign a jar, run a program."""
