"""The commands of each page, in their order, in a new terminal of somebody who has made the first steps."""

import re
from collections.abc import Iterator

import pytest
from examples.findings import objections
from needs import needs

from docs.reader import (
    CANNOT_RUN,
    FIRST_STEPS,
    GETTING_STARTED,
    GO_ON,
    JOURNEY,
    README,
    ROOT,
    Reader,
    blocks,
    programs_in,
    reader,
)

ELSEWHERE = {
    "examples/aws-stand-in/README.md": "tests/examples/projects.py installs it",
    "examples/first-test/README.md": "tests/examples/test_new_debian.py builds it",
    "examples/gradle/README.md": "tests/examples/test_projects.py builds it",
    "examples/lambda/README.md": "tests/examples/test_lambda.py builds and runs it",
    "examples/maven/README.md": "tests/examples/test_projects.py builds it",
    "examples/pkcs11/README.md": "tests/examples/test_pkcs11.py runs the programs, tests/pkcs11/test_tools.py SSH",
    "examples/spring-boot/README.md": "tests/examples/test_projects.py builds it",
    "examples/systemd/README.md": "needs root and systemd",
    "examples/terraform/README.md": "tests/aws/clients/test_terraform.py runs it",
    "examples/tls-server/README.md": "tests/examples/test_servers.py builds and runs it",
    "examples/tomcat/README.md": "tests/examples/test_servers.py runs it",
}
"""Pages of examples whose commands do not run here, and why."""

ADDITIONS_SHOWN = {GETTING_STARTED: set(), "examples/README.md": {"approvals-in-java"}}
"""Pages whose commands would pass in production, except for the additions that the page names."""

IN_THE_JOURNEY = [page for page in JOURNEY if not programs_in(*blocks(page))]
"""Pages that test_journey.py runs whole."""

PAGES = sorted(
    page
    for folder in ("", "docs/", "examples/", "examples/*/")
    for page in (str(file.relative_to(ROOT)) for file in ROOT.glob(f"{folder}*.md"))
    if page not in (README, *IN_THE_JOURNEY, *ELSEWHERE) and blocks(page)
)


@pytest.fixture(scope="module")
def newcomer() -> Iterator[Reader]:
    """Somebody who has made the first steps."""
    with reader() as follower:
        printed = follower.types(*FIRST_STEPS, "hsmbridge serve --stop")
        assert "jar verified." in printed
        assert len(re.findall(r"^[0-9a-f]{512}$", printed, re.MULTILINE)) == 1
        yield follower


@pytest.mark.parametrize("page", [pytest.param(page, marks=needs(*programs_in(*blocks(page)))) for page in PAGES])
def test_the_commands_of_a_page_work_in_their_order(newcomer, page):
    with reader(newcomer) as follower:
        follower.types(GO_ON, *(block for block in blocks(page) if block not in FIRST_STEPS))
        if page in ADDITIONS_SHOWN:
            homes = [database.parent for database in follower.folder.glob("**/hsm.db")]
            assert {row for home in homes for row in objections(home)} == ADDITIONS_SHOWN[page]


def test_what_cannot_run_is_there():
    text = "".join(file.read_text() for file in ROOT.glob("docs/*.md"))
    assert [command for command in CANNOT_RUN if text.count(command) != 1] == []
    assert [page for page in ELSEWHERE if not (ROOT / page).exists()] == []


def test_no_command_has_a_comment_which_zsh_would_take_for_arguments():
    pages = [*ROOT.glob("*.md"), *ROOT.glob("docs/*.md"), *ROOT.glob("examples/**/*.md")]
    typed = "".join(block for page in pages for block in blocks(str(page)))
    prompted = "".join(line for page in pages for line in page.read_text().splitlines(True) if line.startswith("$ "))
    assert re.findall(r"^(?:.*\s)?# .*", typed + prompted, re.MULTILINE) == []
