"""Copy token keys between the HSMs of a cluster (user guide, "manage-key-sync").

Users, settings and policies are not synchronised: an HSM that missed such a change does not get it later.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from collections.abc import Set as AbstractSet
from contextlib import contextmanager, suppress

from bridge.engine import Hsm, HsmError
from bridge.engine.model.audit import Event, Opcode
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.quorum import Token
from bridge.engine.model.users import Role
from bridge.engine.state.storage import Record


def apply_changes(hsm: Hsm, put: Sequence[Record], deleted: Sequence[Record]) -> None:
    """Apply another HSM's changes, except for keys whose owner this HSM lacks.

    They include users and settings only if this HSM was added during the change: otherwise each HSM changes its own.
    """
    with hsm.transaction(local=True) as transaction:
        for record in put:
            if not _accepts(hsm, record):
                continue
            if isinstance(record, HsmObject) and hsm.version(record.handle) < 0:
                transaction.audit(Event(Opcode.INSERT_MASKED_OBJECT_USER, hsm.now_us(), key=record.handle))
            transaction.put(record)

        for record in deleted:
            transaction.delete(record)


def _accepts(hsm: Hsm, record: Record) -> bool:
    if not isinstance(record, HsmObject):
        return True

    version = hsm.version(record.handle)
    has_room = version >= 0 or not hsm.membership.faults.full
    return has_room and version < record.version and hsm.has_user(Role.CRYPTO_USER, record.owner)


def have_same_keys(hsms: Sequence[Hsm]) -> bool:
    """Return whether HSMs have the same keys and certificates, as of the last refresh."""
    return all(hsm.summary() == hsms[0].summary() for hsm in hsms[1:])


def synchronise(hsms: Sequence[Hsm]) -> None:
    """Copy missing keys and certificates to each HSM, and delete those that were destroyed on another."""
    for hsm in hsms:
        hsm.catch_up()
    if have_same_keys(hsms):
        return

    destroyed: set[int] = set()
    for hsm in hsms:
        destroyed.update(hsm.destroyed_handles())

    records = [record for hsm in hsms for record in _objects(hsm).values() if record.handle not in destroyed]
    records.sort(key=lambda record: getattr(record, "version", 0))
    newest = {record.handle: record for record in records}

    for hsm in hsms:
        # Certificates have no version, so an existing one stays: it may be the newer one.
        own = hsm.versions()
        missed = (record for record in newest.values() if isinstance(record, HsmObject) or record.handle not in own)
        put = [record for record in missed if _accepts(hsm, record)]
        if put:
            apply_changes(hsm, put, ())
        delete_objects(hsm, destroyed)


def delete_objects(hsm: Hsm, destroyed: AbstractSet[int]) -> None:
    """Delete the keys and certificates that were destroyed on other HSMs."""
    if destroyed & hsm.versions().keys():
        deleted = [record for handle, record in _objects(hsm).items() if handle in destroyed]
        apply_changes(hsm, (), deleted)


def _objects(hsm: Hsm) -> dict[int, HsmObject | Certificate]:
    return {record.handle: record for record in hsm.records() if isinstance(record, HsmObject | Certificate)}


def replace_tokens(hsm: Hsm, others: Sequence[Hsm]) -> None:
    """Give an HSM that was away the quorum tokens of the others: its own may have been used meanwhile."""
    if hsm in others:
        return

    own = _tokens([hsm])
    current = _tokens(others[:1])
    apply_changes(hsm, current, [token for token in own if token not in current])


def _tokens(hsms: Sequence[Hsm]) -> list[Token]:
    return [record for hsm in hsms for record in hsm.records() if isinstance(record, Token)]


@contextmanager
def sync_used_tokens(hsms: Iterable[Hsm]) -> Iterator[None]:
    """Delete the quorum tokens that any HSM uses in the block from all: else they would count again on the rest."""
    before = dict[Hsm, Sequence[Token]]()
    for hsm in hsms:
        with suppress(HsmError):
            before[hsm] = hsm.tokens()

    yield

    used: list[Token] = []
    for hsm, tokens in before.items():
        with suppress(HsmError):
            left = hsm.tokens()
            used += [token for token in tokens if token not in left]
    if not used:
        return

    for hsm in before:
        with suppress(HsmError):
            apply_changes(hsm, (), [token for token in hsm.tokens() if token in used])
