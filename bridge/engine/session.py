"""A session: one login with one HSM, and every operation that a door can ask for."""

from __future__ import annotations

from bridge.engine.certificate_storage import Certificates
from bridge.engine.crypto import Crypto
from bridge.engine.key_management import KeyManagement
from bridge.engine.key_search import KeySearch
from bridge.engine.login import Login
from bridge.engine.masking import Masking
from bridge.engine.quorum_management import Approvals
from bridge.engine.settings_management import Configuration
from bridge.engine.user_management import Accounts
from bridge.engine.wrapping import Wrapping


class Session(
    Login,
    Configuration,
    Accounts,
    Approvals,
    KeySearch,
    KeyManagement,
    Crypto,
    Wrapping,
    Masking,
    Certificates,
):
    """The session of one user with one HSM; made by :meth:`Hsm.open_session`, safe for use by many threads.

    It is its parts over one context, and nothing of its own. Each part is complete without the others; their public
    methods are the operations that the doors offer, so no two parts define the same name.

    Until :meth:`login`, operations that need a user are refused with ``USER_NOT_LOGGED_IN``. Session keys (``TOKEN``
    false) are seen in their own session only and end with the login; token keys stay.

    Refusals are HsmError. Besides the codes that a method names, each may raise ``USER_NOT_LOGGED_IN``,
    ``SESSION_CLOSED`` and what :class:`Storage` raises; one that takes an approval ``QUORUM_REQUIRED`` without it, and
    ``QUORUM_FAILED`` if it is not enough; one that uses a key ``OBJECT_HANDLE_INVALID``, ``KEY_TYPE_INCONSISTENT``,
    ``KEY_FUNCTION_NOT_PERMITTED`` without the usage attribute, ``MECHANISM_INVALID`` if the mechanism does not do that
    or the HSM's mode forbids it, ``MECHANISM_PARAM_INVALID`` and ``DATA_LEN_RANGE``.
    """
