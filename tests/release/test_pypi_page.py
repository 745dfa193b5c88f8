"""The description that hatch gives the package."""

import re

from hatchling.builders.wheel import WheelBuilder

from bridge import __version__
from support.paths import ROOT

URL = "https://example.com/team/hsmbridge"


def description() -> str:
    return WheelBuilder(str(ROOT)).metadata.core.readme


def test_links_and_pictures_lead_to_the_files_of_the_tag(monkeypatch):
    monkeypatch.setenv("PROJECT_URL", f"{URL}/")

    links = re.findall(r"\]\(([^)]*)\)", description())

    assert [link for link in links if not link.startswith(("https://", "#"))] == []
    assert f"{URL}/blob/v{__version__}/CONTRIBUTING.md#run-the-tests" in links
    assert f"{URL}/raw/v{__version__}/docs/images/report.png" in links


def test_without_an_address_it_is_the_readme(monkeypatch):
    monkeypatch.delenv("PROJECT_URL", raising=False)
    assert description() == (ROOT / "README.md").read_text()
