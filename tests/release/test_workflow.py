"""What the workflow `release` must keep, although it runs only on GitHub."""

import re

import pytest
import yaml

from support.docs.pages import text_of

TEXT = text_of(".github/workflows/release.yml")
JOBS = yaml.safe_load(TEXT)["jobs"]
PUBLISHING = [name for name, job in JOBS.items() if "permissions" in job or "environment" in job]


def with_earlier_jobs(name: str) -> set[str]:
    needed = JOBS[name].get("needs", [])
    return {name}.union(*map(with_earlier_jobs, [needed] if isinstance(needed, str) else needed))


@pytest.mark.parametrize("name", PUBLISHING)
def test_only_a_tag_publishes_and_only_after_all_checks(name):
    jobs = with_earlier_jobs(name)

    assert {"packages", "image", "check"} <= jobs
    assert "github.event_name == 'push'" in [JOBS[each].get("if") for each in jobs]


@pytest.mark.parametrize("name", sorted(set(re.findall(r"\{\{ (?:secrets|vars)\.(\w+)", TEXT))))
def test_the_manual_names_each_setting(name):
    assert f"`{name}`" in text_of("docs/development/releasing.md")
