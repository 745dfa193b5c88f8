"""The base of sessions that pass each operation on: to the HSMs of a cluster, or to a daemon."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable
from functools import wraps
from typing import Any, cast

from bridge.engine.session import Session


def forward[F: Callable[..., Any]](method: F) -> F:
    """Return a method with the same name, signature and docstring that calls :meth:`ForwardingSession._run`."""

    @wraps(method)
    def call(self: ForwardingSession, /, *arguments: Any, **keywords: Any) -> Any:
        __tracebackhide__ = True  # pytest would print passwords
        return self._run(method.__name__, *arguments, **keywords)

    return cast(F, call)


def forward_property(member: Any) -> Any:
    """Do the same for a property."""
    return property(forward(member.fget))


class ForwardingSession(Session, ABC):
    """A session without an HSM of its own. A new operation of :class:`Session` needs a line here."""

    @abstractmethod
    def _run(self, name: str, /, *arguments: Any, **keywords: Any) -> Any:
        """Run the operation of that name, or read the property."""

    logged_in = forward_property(Session.logged_in)
    is_restarting = forward_property(Session.is_restarting)
    user_name = forward_property(Session.user_name)
    mfa_token = forward(Session.mfa_token)
    login = forward(Session.login)
    admit = forward(Session.admit)
    enter = forward(Session.enter)
    logout = forward(Session.logout)
    close = forward(Session.close)
    record_end = forward(Session.record_end)

    settings = forward_property(Session.settings)
    strictness = forward_property(Session.strictness)
    record_finding = forward(Session.record_finding)
    record_refusal = forward(Session.record_refusal)
    record_failure = forward(Session.record_failure)
    record_clue = forward(Session.record_clue)
    locate_refusal = forward(Session.locate_refusal)
    note_request = forward(Session.note_request)
    hsm_info = forward(Session.hsm_info)
    hsms = forward(Session.hsms)
    token_serial = forward(Session.token_serial)
    partial_keys = forward(Session.partial_keys)
    partial_users = forward(Session.partial_users)
    unequal_users = forward(Session.unequal_users)
    configure = forward(Session.configure)
    trust_anchors = forward(Session.trust_anchors)
    partial_anchors = forward(Session.partial_anchors)
    register_trust_anchor = forward(Session.register_trust_anchor)
    deregister_trust_anchor = forward(Session.deregister_trust_anchor)
    mtls_enforcement = forward(Session.mtls_enforcement)
    set_mtls_enforcement = forward(Session.set_mtls_enforcement)

    users = forward(Session.users)
    create_user = forward(Session.create_user)
    delete_user = forward(Session.delete_user)
    change_password = forward(Session.change_password)
    change_mfa = forward(Session.change_mfa)
    deregister_mfa = forward(Session.deregister_mfa)
    activate = forward(Session.activate)
    register_approver_key = forward(Session.register_approver_key)

    quorum_values = forward(Session.quorum_values)
    set_quorum_value = forward(Session.set_quorum_value)
    timeouts = forward(Session.timeouts)
    set_timeouts = forward(Session.set_timeouts)
    generate_token = forward(Session.generate_token)
    tokens = forward(Session.tokens)
    token = forward(Session.token)
    delete_tokens = forward(Session.delete_tokens)

    find = forward(Session.find)
    revision = forward(Session.revision)
    labels = forward(Session.labels)
    public_labels = forward(Session.public_labels)
    attributes = forward(Session.attributes)
    info = forward(Session.info)

    check_generation = forward(Session.check_generation)
    generate_key = forward(Session.generate_key)
    generate_key_pair = forward(Session.generate_key_pair)
    check_import = forward(Session.check_import)
    import_key = forward(Session.import_key)
    import_for_use = forward(Session.import_for_use)
    import_keys = forward(Session.import_keys)
    set_attributes = forward(Session.set_attributes)
    destroy = forward(Session.destroy)
    share = forward(Session.share)
    unshare = forward(Session.unshare)

    sign = forward(Session.sign)
    verify = forward(Session.verify)
    encrypt = forward(Session.encrypt)
    decrypt = forward(Session.decrypt)
    make_iv = forward(Session.make_iv)
    check_use = forward(Session.check_use)
    random = forward(Session.random)

    wrap = forward(Session.wrap)
    unwrap = forward(Session.unwrap)
    derive = forward(Session.derive)
    derive_value = forward(Session.derive_value)
    export = forward(Session.export)

    lineage = forward_property(Session.lineage)
    extract_masked = forward(Session.extract_masked)
    insert_masked = forward(Session.insert_masked)
    extract_masked_user = forward(Session.extract_masked_user)
    insert_masked_user = forward(Session.insert_masked_user)

    certificates = forward(Session.certificates)
    put_certificate = forward(Session.put_certificate)
    delete_certificate = forward(Session.delete_certificate)
