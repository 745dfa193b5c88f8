"""The rules of docs/development/writing.md for pages that a program can check."""

import re

import pytest

from support.docs.pages import PAGES, prose_of

LONGEST_CELL = 25
OWN_WORDS = r"(?i)\badditions\b|\brows?\b|\bfacts\b|\bdoors?\b|check yourself|HSM's\s+folder"
FOR_USERS = [page for page in PAGES if page not in ("CONTRIBUTING.md", "docs/development/architecture.md")]


def words_of(page: str) -> str:
    """Return the prose without the targets of links, and with one word in the place of each piece of code."""
    return re.sub(r"`[^`]*`", "code", re.sub(r"\]\([^)]*\)|<a id=.*?</a>", "", prose_of(page)))


@pytest.mark.parametrize("page", PAGES)
def test_tables_hold_no_paragraphs(page):
    cells = [cell for line in words_of(page).splitlines() if line.startswith("|") for cell in line.split("|")]

    assert [cell for cell in cells if len(cell.split()) > LONGEST_CELL] == []
    assert " topic " not in cells


@pytest.mark.parametrize("page", FOR_USERS)
def test_pages_use_the_words_of_their_readers(page):
    assert re.findall(OWN_WORDS, words_of(page)) == []
