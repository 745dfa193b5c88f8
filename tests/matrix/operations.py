"""The matrix's operations on a session."""

from collections.abc import Callable

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, Session
from matrix.table import ALL_USES, Case, Kind, Operation, State
from support.engine.calls import USAGE, Use, may_have, new_key, parameter_of, perform
from support.engine.samples import ZERO_PAD

M = MechanismType

TYPES = {
    Kind.PRIVATE: (KeyType.RSA, ObjectClass.PRIVATE_KEY),
    Kind.PUBLIC: (KeyType.RSA, ObjectClass.PUBLIC_KEY),
    Kind.SECRET: (KeyType.AES, ObjectClass.SECRET_KEY),
}

SHARED_USER = "bob"
OTHER_USER = "dave"
LABEL = "matrix"


def make_key(owner: Session, kind: Kind, state: State) -> int:
    """Create a token key in that state, shared with bob unless it is public."""
    key_type, object_class = TYPES[kind]
    given = {name: state.usage for name in USAGE.values() if may_have(object_class, name)}
    given |= {Attribute.TOKEN: True, Attribute.LABEL: LABEL}
    given |= {Attribute.MODIFIABLE: state.modifiable, Attribute.DESTROYABLE: state.destroyable}
    if kind is not Kind.PUBLIC:
        given |= {Attribute.EXTRACTABLE: state.extractable, Attribute.WRAP_WITH_TRUSTED: state.wrap_with_trusted}
    handle = new_key(owner, key_type, object_class, given)
    if kind is not Kind.PUBLIC:
        owner.share(handle, SHARED_USER)
    return handle


def undo_change(owner: Session, admin: Session, case: Case, handle: int) -> int:
    """Restore a key after a change, and return its handle; a deleted key is created again."""
    undo: dict[Operation, Callable[[], object]] = {
        Operation.LABEL: lambda: owner.set_attributes(handle, {Attribute.LABEL: LABEL}),
        Operation.TRUST: lambda: admin.set_attributes(handle, {Attribute.TRUSTED: False}),
        Operation.SHARE: lambda: owner.unshare(handle, OTHER_USER),
        Operation.UNSHARE: lambda: owner.share(handle, SHARED_USER),
    }
    if case.operation is Operation.DELETE:
        return make_key(owner, case.kind, case.state)
    undo[case.operation]()
    return handle


def use_of(kind: Kind, operation: Operation) -> Use:
    """Return a use of a class of keys with a suitable mechanism."""
    key_type, _ = TYPES[kind]
    if operation is Operation.DERIVE:
        mechanism = M.SP800_108_COUNTER_KDF
    elif operation in (Operation.SIGN, Operation.VERIFY):
        mechanism = M.AES_CMAC if kind is Kind.SECRET else M.RSA_PKCS
    else:
        mechanism = M.CLOUDHSM_AES_GCM if kind is Kind.SECRET else M.RSA_PKCS_OAEP
    return Use(mechanism, operation, key_type)


def perform_case(session: Session, case: Case, handle: int, inputs: dict[Operation, bytes], own: int) -> None:
    """Do a case's operation; ``inputs`` are valid signatures and ciphertexts, ``own`` is an AES key of the caller."""
    if case.operation in ALL_USES:
        use = use_of(case.kind, case.operation)
        data = own if case.operation is Operation.WRAP else inputs[case.operation]
        perform(session, use, handle, parameter_of(use.mechanism), data)
        return
    {
        Operation.FIND: lambda: _find(session, handle),
        Operation.INFO: lambda: session.info(handle),
        Operation.TAKE_OUT: lambda: session.wrap(own, ZERO_PAD, handle),
        Operation.LABEL: lambda: session.set_attributes(handle, {Attribute.LABEL: "another"}),
        Operation.TRUST: lambda: session.set_attributes(handle, {Attribute.TRUSTED: True}),
        Operation.SHARE: lambda: session.share(handle, OTHER_USER),
        Operation.UNSHARE: lambda: session.unshare(handle, SHARED_USER),
        Operation.DELETE: lambda: session.destroy(handle),
        Operation.EXPORT: lambda: session.export(handle),
    }[case.operation]()


def _find(session: Session, handle: int) -> None:
    """Find a key; if it is not found, reading it must be refused too."""
    if handle not in session.find({Attribute.LABEL: LABEL}):
        session.attributes(handle)
        raise AssertionError("a key that is not found has attributes")
