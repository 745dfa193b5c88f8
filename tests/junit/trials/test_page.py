"""The manual's page and the product's table of libraries say what the trials show."""

import re
from collections import Counter

import pytest

from bridge.engine.findings.rules.libraries import LIBRARIES
from bridge.engine.findings.rules.table import FINDINGS
from junit.trials.checks import PAGE, REMEDY_PAGES, sections
from junit.trials.running import HERE, REMEDIES
from junit.trials.table import GROUPS, group, libraries_of, with_tables
from support.docs.pages import blocks, text_of
from support.needs import needs

TRIALS = [trial for name in GROUPS for trial in group(name).TRIALS]


@needs("mvn")
def test_the_tables_are_those_of_the_trials():
    page = text_of(PAGE)

    assert page.count("| library | use |") == len(GROUPS)
    assert page == with_tables(page), "run: PYTHONPATH=tests python -m junit.trials.table"


def test_each_remedy_has_its_section_and_its_findings():
    assert [row for page, row in LIBRARIES if sections()[row.section].page != page] == []
    assert {name for _, row in LIBRARIES for name in row.findings} - FINDINGS.keys() == set()


def test_a_trial_shows_the_remedy_of_each_known_library():
    assert {row.section for _, row in LIBRARIES if row.classes} - {trial.section for trial in TRIALS} == set()


@needs("mvn")
@pytest.mark.parametrize("name", GROUPS)
def test_a_page_names_the_versions_that_were_tried(name):
    sentences = " ".join(
        re.findall(r"Tried with .*?\.(?: |$)", " ".join(text_of(f"docs/java/remedies/{name}.md").split()))
    )
    libraries = libraries_of(name)
    with_remedy = {libraries[trial] for trial in group(name).TRIALS if trial.artifact and trial.remedied}

    assert [library for library in sorted(with_remedy) if library not in sentences] == []


def test_the_pages_show_only_lines_of_the_files_to_copy():
    shown = [block for page in REMEDY_PAGES for block in blocks(page)]

    assert shown != []
    assert [block.place for block in shown if not block.marks.get("from", "").startswith("examples/")] == []


@pytest.mark.parametrize("file", sorted(REMEDIES.glob("*/*")), ids=lambda file: file.name)
def test_a_file_to_copy_has_a_link_and_a_test_and_needs_nothing_of_ours(file):
    name = file.parent.name
    tests = [*HERE.glob(f"{name}/**/*.java"), *HERE.glob(f"test_{name}*.py")]

    assert any(f"examples/remedies/{name}/{file.name})" in text_of(page) for page in (PAGE, *REMEDY_PAGES))
    assert any(re.search(rf"\b{file.stem}\b", test.read_text()) for test in tests)
    assert "io.hsmbridge" not in file.read_text()


def test_a_team_can_copy_all_classes_into_one_package():
    names = Counter(file.name for file in REMEDIES.glob("*/*.java"))

    assert [name for name, count in names.items() if count > 1] == []
