"""Run seeded random sequences of commands against a model."""

from collections.abc import Callable

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.stateful import RuleBasedStateMachine, run_state_machine_as_test


def examples(short: int) -> pytest.MarkDecorator:
    """Run a test with so many sequences, and in `make soak` with 500, which are 20,000 steps."""
    long = pytest.param(500, marks=[pytest.mark.soak, pytest.mark.timeout(3600)])
    return pytest.mark.parametrize("examples", [short, long], ids=["short", "long"])


def run(new_machine: Callable[[], RuleBasedStateMachine], examples: int) -> None:
    """Try so many sequences, each with a new machine."""
    limits = settings(max_examples=examples, stateful_step_count=40, suppress_health_check=list(HealthCheck))
    run_state_machine_as_test(new_machine, settings=limits)
