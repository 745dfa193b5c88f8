"""A session: one login to one HSM, and every operation that a door can call."""

from __future__ import annotations

from bridge.engine.certificate_storage import Certificates
from bridge.engine.clone_replication import Masking
from bridge.engine.crypto_operations import Crypto
from bridge.engine.key_changes import KeyChanges
from bridge.engine.key_deletion import KeyDeletion
from bridge.engine.key_generation import KeyGeneration
from bridge.engine.key_import import KeyImport
from bridge.engine.key_search import KeySearch
from bridge.engine.key_sharing import KeySharing
from bridge.engine.login_logout import Login
from bridge.engine.program_requests import ProgramRequests
from bridge.engine.quorum.values_and_tokens import QuorumManagement
from bridge.engine.settings_management import SettingsManagement
from bridge.engine.user_management import UserManagement
from bridge.engine.wrap_derive_export import Wrapping


class Session(
    Login,
    SettingsManagement,
    UserManagement,
    QuorumManagement,
    KeySearch,
    KeyGeneration,
    KeyImport,
    KeyChanges,
    KeySharing,
    KeyDeletion,
    Crypto,
    Wrapping,
    Masking,
    Certificates,
    ProgramRequests,
):
    """One user's session with one HSM, from :meth:`Hsm.open_session`; thread-safe.

    It only combines its parts over one context. Their public methods are the operations that the doors offer, so no two
    parts define the same name. Session keys (``TOKEN`` false) are visible only in their session, and end with the
    login.

    Refusals are HsmError. Besides the codes that a method names, each may raise ``USER_NOT_LOGGED_IN``,
    ``SESSION_CLOSED`` and the errors of :class:`Storage`. One that takes an approval may raise ``QUORUM_REQUIRED`` or
    ``QUORUM_FAILED``. One that uses a key may raise ``OBJECT_HANDLE_INVALID``, ``KEY_TYPE_INCONSISTENT``,
    ``KEY_FUNCTION_NOT_PERMITTED``, ``MECHANISM_INVALID``, ``MECHANISM_PARAM_INVALID`` or ``DATA_LEN_RANGE``.
    """
