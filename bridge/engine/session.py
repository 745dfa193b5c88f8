"""A session: one login to one HSM, and every operation that a door can call."""

from __future__ import annotations

from bridge.engine.operations.certificates import Certificates
from bridge.engine.operations.changes import KeyChanges
from bridge.engine.operations.crypto import Crypto
from bridge.engine.operations.deletion import KeyDeletion
from bridge.engine.operations.generation import KeyGeneration
from bridge.engine.operations.importing import KeyImport
from bridge.engine.operations.login import Login
from bridge.engine.operations.masking import Masking
from bridge.engine.operations.program_requests import ProgramRequests
from bridge.engine.operations.quorum import QuorumManagement
from bridge.engine.operations.search import KeySearch
from bridge.engine.operations.settings import SettingsManagement
from bridge.engine.operations.sharing import KeySharing
from bridge.engine.operations.users import UserManagement
from bridge.engine.operations.wrapping import Wrapping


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
