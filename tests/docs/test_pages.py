"""The commands of each page, in their order, typed by somebody who has followed no other page."""

import pytest

from support.docs.pages import PAGES
from support.docs.reader import reader
from support.docs.steps import FIRST_PAGE, needed_by, steps
from support.examples.findings import objections
from support.needs import needs

pytestmark = pytest.mark.programs

FINDINGS_SHOWN = {
    FIRST_PAGE: set(),
    "docs/java/approvals.md": {"approvals-in-java"},
    "docs/java/attributes.md": {"key-not-extractable"},
    "docs/java/rotate-keys.md": set(),
    "docs/java/sign-in-builds.md": set(),
    "docs/java/sign-jars.md": set(),
    "docs/operating/aws-api.md": set(),
    "docs/operating/backups.md": set(),
    "examples/README.md": set(),
}
"""Pages whose commands would pass in production, except for the findings that the page names."""

FOLLOWED = [page for page in PAGES if steps(page)]


@pytest.mark.parametrize("page", [pytest.param(page, marks=needs(*needed_by(steps(page)))) for page in FOLLOWED])
def test_the_commands_of_a_page_work_in_their_order(page):
    with reader(in_a_clone=page.startswith("examples/")) as follower:
        follower.types(*steps(page))
        if page in FINDINGS_SHOWN:
            # The further HSMs of a cluster, in its folder hsms, have no report of their own.
            homes = [file.parent for file in follower.folder.glob("**/hsm.db") if "hsms" not in file.parts]
            assert {name for home in homes for name in objections(home)} == FINDINGS_SHOWN[page]
