"""The manual's page and the product's table of libraries say what the trials show."""

from bridge.engine.findings.rules.libraries import LIBRARIES
from bridge.engine.findings.rules.table import FINDINGS
from junit.trials.checks import PAGE, sections
from junit.trials.table import GROUPS, group, with_tables
from support.docs.pages import text_of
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
