"""No block of the manual escapes the tests."""

import re
from functools import cache

import pytest

from support.docs.pages import PAGES, block, blocks, text_of
from support.docs.steps import steps
from support.paths import ROOT

MARKS = {"drawing", "exit", "file", "from", "id", "needs", "output"}
ALL = [each for page in PAGES for each in blocks(page)]


@cache
def names_in_tests() -> set[str]:
    sources = (file.read_text(encoding="utf-8") for file in ROOT.glob("tests/**/*.py"))
    return {name for source in sources for name in re.findall(r'\bblock\("([\w-]+)"\)', source)}


@pytest.mark.parametrize("page", [page for page in PAGES if blocks(page)])
def test_each_block_is_tested(page):
    followed = [each for step in steps(page) for each in (step.block, step.output)]
    others = [each for each in blocks(page) if each not in followed and not each.marks.keys() & {"from", "drawing"}]

    assert [each.place for each in others if each.marks.get("id") not in names_in_tests()] == []


def test_each_excerpt_is_in_its_file():
    excerpts = [each for each in ALL if "from" in each.marks]

    assert excerpts != []
    for excerpt in excerpts:
        excerpt.assert_part_of(text_of(excerpt.marks["from"]))


def test_the_blocks_that_tests_name_exist_once():
    """Otherwise only `make soak` would notice for its own tests."""
    assert [name for name in names_in_tests() if not block(name).text] == []


def test_no_mark_is_mistyped():
    assert [each.place for each in ALL if each.marks.keys() - MARKS] == []


def test_commands_can_be_pasted():
    """A prompt is no command, and zsh takes a comment for arguments."""
    commands = [each for each in ALL if each.language == "sh" and "file" not in each.marks]

    assert [each.place for each in ALL if re.search(r"(?m)^(\$|PS>) ", each.text)] == []
    assert [each.place for each in commands if re.search(r"(?m)(^|\s)# ", each.text)] == []
