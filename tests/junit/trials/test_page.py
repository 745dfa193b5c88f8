"""The manual's page and the product's table of libraries say what the trials show."""

import re
from collections import Counter

import pytest

from bridge.engine.findings.rules.libraries import LIBRARIES
from bridge.engine.findings.rules.libraries.remedy import PAGE
from bridge.engine.findings.rules.table import FINDINGS
from junit.trials.checks import header_of, sections
from junit.trials.running import HERE, REMEDIES
from junit.trials.table import GROUPS, group, with_tables
from support.docs.pages import text_of
from support.needs import needs

TRIALS = [trial for name in GROUPS for trial in group(name).TRIALS]
FILES = sorted(REMEDIES.glob("*/*"))


@needs("mvn")
def test_the_tables_are_those_of_the_trials():
    page = text_of(PAGE)

    assert page.count("| library | use |") == len(GROUPS)
    assert page == with_tables(page), "run: PYTHONPATH=tests python -m junit.trials.table"


def test_each_row_names_a_remedy_and_findings_that_exist():
    assert [row for row in LIBRARIES if row.see not in sections() and not (REMEDIES / row.see).is_file()] == []
    assert {name for row in LIBRARIES for name in row.findings} - FINDINGS.keys() == set()


def test_a_trial_shows_the_remedy_of_each_known_library():
    assert {row.see for row in LIBRARIES if row.classes} - {trial.see for trial in TRIALS} == set()


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.name)
def test_a_file_to_copy_needs_no_page(file):
    """Teams copy the file, and not the manual."""
    assert list(header_of(file)) == ["Symptom", "Reason", "Limits"]


@pytest.mark.parametrize("file", sorted(REMEDIES.glob("*/*.java")), ids=lambda file: file.name)
def test_a_class_to_copy_sets_no_property_of_the_jvm(file):
    assert re.findall(r"(?:System|Security)\.setProperty", file.read_text()) == []


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.name)
def test_a_file_to_copy_has_a_link_and_a_test_and_needs_nothing_of_ours(file):
    name = file.parent.name
    tests = [*HERE.glob(f"{name}/**/*.java"), *HERE.glob(f"test_{name}*.py")]

    assert f"examples/remedies/{name}/{file.name})" in text_of(PAGE)
    assert any(re.search(rf"\b{file.stem}\b", test.read_text()) for test in tests)
    assert "io.hsmbridge" not in file.read_text()


def test_a_team_can_copy_all_classes_into_one_package():
    names = Counter(file.name for file in REMEDIES.glob("*/*.java"))

    assert [name for name, count in names.items() if count > 1] == []
