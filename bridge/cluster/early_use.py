"""Notice a client that uses a cluster of AWS's API before AWS would have it ready.

Each check records a finding, and raises HsmError if AWS's limits apply.
"""

from __future__ import annotations

from bridge.cluster.hsm_group import HsmGroup
from bridge.engine import Role, Session, SessionRules
from bridge.engine.findings.strict_mode import record_finding
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.store.home.unseen_changes import INITIALIZATION, MIGRATION, UnseenChanges

_USER_CHANGES = {
    "create_user": "a new user",
    "insert_masked_user": "a replicated user",
    "delete_user": "a deleted user",
    "change_password": "a new password",
    "change_mfa": "a second factor",
    "deregister_mfa": "a second factor",
    "register_approver_key": "a key for quorums",
    "register_trust_anchor": "a trust anchor",
    "deregister_trust_anchor": "a trust anchor",
    "set_mtls_enforcement": "the enforcement of mutual TLS",
}
"""The operations whose result AWS never copies to an HSM that missed them, each with its words for the report."""


def check_activation(hsms: HsmGroup, rules: SessionRules) -> None:
    """Check that the cluster was seen to be INITIALIZED."""
    if not rules.internal and INITIALIZATION in UnseenChanges(hsms.home).names():
        # Not through the session, which records a remote client's uses at its login: none follows an activation.
        record_finding(hsms.observations, rules.as_aws, "cluster-at-once", "cluster activate")


def check_login(session: Session, hsms: HsmGroup, rules: SessionRules, role: Role) -> None:
    """Check that enough HSMs were seen to be ACTIVE: one, and for a crypto user as many as its keys need."""
    starting = UnseenChanges(hsms.home).names() - {INITIALIZATION, MIGRATION}
    if not starting:
        return

    needed = 1
    if role is Role.CRYPTO_USER:
        needed = rules.min_hsms or MIN_KEY_COPIES

    ready = [hsm for hsm in hsms.reachable_hsms() if hsm.membership.identifier not in starting]
    if len(ready) < needed:
        session.record_finding("hsm-at-once", "login")


def check_change(session: Session, hsms: HsmGroup, operation: str) -> None:
    """Check that no HSM is being added or migrated, if the operation changes users or policies."""
    change = _USER_CHANGES.get(operation)
    if change is None:
        return

    unseen = UnseenChanges(hsms.home).names() - {INITIALIZATION}
    if MIGRATION in unseen:
        session.record_finding("cluster-at-once", change)
    elif unseen:
        session.record_finding("users-while-hsm-starts", change)
