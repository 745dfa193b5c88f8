"""The refusals and failures that a home has recorded."""

from collections import Counter
from pathlib import Path

from bridge.engine.findings.observations import FAILED, Outcome
from bridge.store.home.stored_counts import read_uses


def errors_in(home: Path) -> dict[str, int]:
    """Count refusals by their findings, and failures by their ``call: error``."""
    errors = Counter[str]()
    for observation, count in read_uses(home).items():
        if observation.name == FAILED:
            errors[observation.detail] += count
        elif observation.outcome == Outcome.REFUSED:
            errors[observation.name] += count
    return dict(errors)
