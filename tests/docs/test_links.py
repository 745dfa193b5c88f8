"""Links between pages."""

import re

import pytest

from support.docs.pages import PAGES, anchors_of, text_of
from support.paths import ROOT


@pytest.mark.parametrize("page", [ROOT / page for page in PAGES], ids=PAGES)
def test_links_lead_somewhere(page):
    for target in re.findall(r"\]\(([^)]+)\)", page.read_text()):
        path, _, anchor = target.partition("#")
        if "://" in target:
            continue
        linked = (page.parent / path).resolve() if path else page
        assert linked.exists(), target
        if anchor:
            assert anchor in anchors_of(linked), target


def test_the_index_lists_every_page():
    index = text_of("docs/README.md")
    names = [page.removeprefix("docs/") for page in PAGES if page.startswith("docs/") and page != "docs/README.md"]

    assert [name for name in names if f"]({name})" not in index] == []


def test_messages_and_comments_name_pages_that_exist():
    patterns = ("bridge/**/*.py", "bridge/**/*.[ch]", "java/**/*.java", "examples/**/*.java", ".ci/*", "Containerfile")
    sources = [file for pattern in patterns for file in ROOT.glob(pattern) if file.is_file()]
    named = {page for file in sources for page in re.findall(r"(?<![\w/])docs/[\w/-]+\.md", file.read_text("utf-8"))}

    assert named != set()
    assert named - set(PAGES) == set()


@pytest.mark.parametrize("page", ["architecture", "building", "ci", "tests", "writing", "../../CONTRIBUTING"])
def test_named_source_files_exist(page):
    paths = re.findall(r"`((?:bridge|java|tests)/[\w/.]+)`", text_of(f"docs/development/{page}.md"))
    assert paths != []
    assert [path for path in paths if not (ROOT / path).exists()] == []
