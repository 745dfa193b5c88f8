"""Links between pages."""

import re

import pytest

from support.docs.pages import PAGES, text_of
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
            titles = re.findall(r"^#+ (.*)$", linked.read_text(), re.MULTILINE)
            anchors = {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}
            anchors |= set(re.findall(r'<a id="([^"]+)">', linked.read_text()))
            assert anchor in anchors, target


def test_the_readme_lists_every_page():
    contents = text_of("README.md").partition("## Documentation")[2]

    assert [page for page in PAGES if page.startswith("docs/") and f"]({page})" not in contents] == []


@pytest.mark.parametrize("page", ["docs/development/architecture.md", "CONTRIBUTING.md"])
def test_named_source_files_exist(page):
    paths = re.findall(r"`((?:bridge|tests)/[\w/.]+)`", (ROOT / page).read_text())
    assert len(paths) > 5
    assert [path for path in paths if not (ROOT / path).exists()] == []
