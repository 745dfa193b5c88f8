"""The cost of a change, in seals that are opened and entries of the ledger that are made."""

from collections.abc import Callable
from typing import Any

from bridge.engine import Role
from bridge.store.formats.sealer import Sealer
from support.engine.samples import new_aes
from support.users import log_in


def test_cost_of_a_change_does_not_depend_on_the_number_of_records(hsm, admin, monkeypatch):
    done = []

    def counted(original: Callable[..., Any]) -> Callable[..., Any]:
        return lambda *arguments: done.append(original) or original(*arguments)

    for method in ("open", "entry"):
        monkeypatch.setattr(Sealer, method, counted(getattr(Sealer, method)))
    alice = log_in(hsm, "alice")
    costs = []
    for number in (2, 20):
        for i in range(number):
            admin.create_user(Role.CRYPTO_USER, f"user{number}_{i}", b"password")
            new_aes(alice, TOKEN=True)
        alice.find({})  # a record is opened once, when it is needed
        done.clear()
        admin.create_user(Role.CRYPTO_USER, "short", b"password")
        admin.change_password(Role.CRYPTO_USER, "short", b"password2")
        admin.delete_user(Role.CRYPTO_USER, "short")
        alice.destroy(new_aes(alice, TOKEN=True))
        costs.append(len(done))
    assert 0 < costs[0] == costs[1]
