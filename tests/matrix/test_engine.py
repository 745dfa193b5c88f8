"""The whole matrix in the engine: every role and relation, operation, class of keys and attribute state."""

from functools import partial

import pytest

from matrix.operations import make_key, perform_case, undo_change, use_of
from matrix.table import ALL_USES, CHANGES, STATES, Kind, Operation, State, Who, cases, expected
from support.engine.calls import valid_input
from support.engine.samples import code_of, new_aes


def test_matrix_is_complete():
    table = list(cases(STATES))
    assert len(table) == len(set(table)) == len(Who) * len(Operation) * len(Kind) * 2 ** len(State._fields)
    outcomes = [expected(case) for case in table]
    assert outcomes.count(None) > 1000
    assert len(set(outcomes)) > 8


@pytest.mark.parametrize("kind", Kind)
def test_every_cell_has_the_documented_outcome(users, kind):
    owner = users[Who.OWNER]
    wrong = []
    inputs = {operation: valid_input(owner, use_of(kind, operation)) for operation in ALL_USES}
    own = {who: new_aes(users[who]) for who in (Who.OWNER, Who.SHARED, Who.FOREIGN)}
    for state in STATES:
        handle = make_key(owner, kind, state)
        for case in (case for case in cases([state]) if case.kind is kind):
            before = owner.info(handle)
            code = code_of(partial(perform_case, users[case.who], case, handle, inputs, own.get(case.who, handle)))
            if code != expected(case):
                wrong.append(f"{case}: {code!r}, not {expected(case)!r}")
            if code is not None or case.operation not in CHANGES:
                assert owner.info(handle) == before, case
            else:
                handle = undo_change(owner, users[Who.ADMIN], case, handle)
    assert not wrong, "\n".join(wrong)
