"""Token keys on the HSMs of a cluster: copied when they are made, and synchronised where some are missing.

User guide, "manage-key-sync". Users, settings and policies are not synchronised: what an HSM missed stays missing.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from collections.abc import Set as AbstractSet
from contextlib import contextmanager, suppress

from bridge.engine import Hsm, HsmError
from bridge.engine.audit import Event, Opcode
from bridge.engine.objects import Certificate, HsmObject
from bridge.engine.quorum import Token
from bridge.engine.storage import Record
from bridge.engine.users import Role


def apply_changes(hsm: Hsm, put: Sequence[Record], deleted: Sequence[Record]) -> None:
    """Do at one HSM what was done at another; a key stays away whose owner the HSM does not know.

    Users and settings are among it only if the HSM came at that moment: otherwise each HSM changes its own. Raises as
    :class:`bridge.engine.storage.Storage`.
    """
    with hsm.changing(local=True) as transaction:
        for record in put:
            if not _takes(hsm, record):
                continue
            if isinstance(record, HsmObject) and hsm.version(record.handle) < 0:
                transaction.audit(Event(Opcode.INSERT_MASKED_OBJECT_USER, hsm.now_us(), key=record.handle))
            transaction.put(record)
        for record in deleted:
            transaction.delete(record)


def _takes(hsm: Hsm, record: Record) -> bool:
    if not isinstance(record, HsmObject):
        return True
    known = hsm.version(record.handle)
    has_room = known >= 0 or not hsm.membership.faults.full
    return has_room and known < record.version and hsm.has_user(Role.CRYPTO_USER, record.owner)


def have_same_keys(hsms: Sequence[Hsm]) -> bool:
    """Tell whether HSMs have the same keys and certificates, as of the last refresh."""
    return all(hsm.summary() == hsms[0].summary() for hsm in hsms[1:])


def synchronise(hsms: Sequence[Hsm]) -> None:
    """Bring keys and certificates to the HSMs that miss them, and take away what was destroyed at one.

    Raises as :class:`bridge.engine.storage.Storage`.
    """
    for hsm in hsms:
        hsm.catch_up()
    if have_same_keys(hsms):
        return
    gone = set[int]().union(*(hsm.destroyed_handles() for hsm in hsms))
    records = [record for hsm in hsms for record in _objects(hsm).values() if record.handle not in gone]
    newest = {record.handle: record for record in sorted(records, key=lambda record: getattr(record, "version", 0))}
    for hsm in hsms:
        # Certificates have no version. One that is there stays, since it may be the newer one.
        own = hsm.versions()
        missed = (record for record in newest.values() if isinstance(record, HsmObject) or record.handle not in own)
        put = [record for record in missed if _takes(hsm, record)]
        if put:
            apply_changes(hsm, put, ())
        delete_objects(hsm, gone)


def delete_objects(hsm: Hsm, gone: AbstractSet[int]) -> None:
    """Delete keys and certificates that were destroyed at other HSMs; raises as :func:`synchronise`."""
    if gone & hsm.versions().keys():
        apply_changes(hsm, (), [record for handle, record in _objects(hsm).items() if handle in gone])


def _objects(hsm: Hsm) -> dict[int, HsmObject | Certificate]:
    return {record.handle: record for record in hsm.records() if isinstance(record, HsmObject | Certificate)}


def replace_tokens(hsm: Hsm, others: Sequence[Hsm]) -> None:
    """Give an HSM that is not among the others their quorum tokens: they may have used its own; raises likewise."""
    if hsm in others:
        return
    own, right = (
        [record for each in hsms for record in each.records() if isinstance(record, Token)]
        for hsms in ([hsm], others[:1])
    )
    apply_changes(hsm, right, [token for token in own if token not in right])


@contextmanager
def using_up_tokens(hsms: Iterable[Hsm]) -> Iterator[None]:
    """Delete the quorum tokens at all HSMs that one of them uses in a block.

    Otherwise the same approvals would count once more at those that refused to do what the others did.
    """
    before, used = dict[Hsm, Sequence[Token]](), list[Token]()
    for hsm in hsms:
        with suppress(HsmError):
            before[hsm] = hsm.tokens()
    yield
    for hsm, tokens in before.items():
        with suppress(HsmError):
            left = hsm.tokens()
            used += [token for token in tokens if token not in left]
    for hsm in before if used else ():
        with suppress(HsmError):
            apply_changes(hsm, (), [token for token in hsm.tokens() if token in used])
