"""An account whose API records uses of findings, in strict mode or not."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext

from aws.kms.calls import refused
from bridge.aws.core.findings import Findings
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.stored_counts import StoredCounts, clear_uses, read_uses
from support.aws.customer import Customer


@contextmanager
def recording(
    customer: Customer, strictness: Strictness = Strictness.OFF
) -> Iterator[Callable[[], dict[tuple[str, str], int]]]:
    """Record what an account's existing users do in a block. The yielded function returns the counts."""
    folder = customer.folder / "aws"
    before = customer.api.findings
    clear_uses(folder)
    customer.clock.move(60)
    with closing(StoredCounts(folder)) as uses:
        customer.api.findings = Findings(uses, lambda: strictness, customer.clock)
        try:
            yield lambda: {use[:2]: count for use, count in read_uses(folder).items() if use.name in FINDINGS}
        finally:
            customer.api.findings = before


def refused_if(strict: bool, code: str, message: str) -> AbstractContextManager[None]:
    return refused(code, message) if strict else nullcontext()
