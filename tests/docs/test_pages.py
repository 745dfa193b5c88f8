"""The commands of each page, in their order, in a new terminal of somebody who has made the first steps."""

from collections.abc import Iterator

import pytest

from support.docs.pages import PAGES
from support.docs.reader import GO_ON, Reader, reader
from support.docs.steps import FIRST_STEPS, GETTING_STARTED, JOURNEY, needed_by, steps
from support.examples.findings import objections
from support.needs import needs

pytestmark = pytest.mark.programs

FINDINGS_SHOWN = {GETTING_STARTED: set(), "examples/README.md": set(), "docs/java/approvals.md": {"approvals-in-java"}}
"""Pages whose commands would pass in production, except for the findings that the page names."""

IN_THE_JOURNEY = [page for page in JOURNEY if not needed_by(steps(page))]
"""Pages that test_journey.py runs whole."""

FOLLOWED = [page for page in PAGES if steps(page) and page not in IN_THE_JOURNEY]


@pytest.fixture(scope="module")
def newcomer() -> Iterator[Reader]:
    """Somebody who has made the first steps."""
    with reader() as follower:
        follower.types(*FIRST_STEPS, "hsmbridge serve --stop")
        yield follower


@pytest.mark.parametrize("page", [pytest.param(page, marks=needs(*needed_by(steps(page)))) for page in FOLLOWED])
def test_the_commands_of_a_page_work_in_their_order(newcomer, page):
    with reader(newcomer) as follower:
        follower.types(GO_ON, *(step for step in steps(page) if step not in FIRST_STEPS))
        if page in FINDINGS_SHOWN:
            homes = [database.parent for database in follower.folder.glob("**/hsm.db")]
            assert {name for home in homes for name in objections(home)} == FINDINGS_SHOWN[page]
