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

    Each refusal is an :class:`HsmError`. A method names its own return codes; those that many share are listed here.

    Any operation that reads or changes the HSM:

    - ``DEVICE_REMOVED`` if the HSM is unreachable.
    - The codes of :class:`Storage`; ``DEVICE_ERROR`` also for a stored key that was tampered with.
    - The code of a row of ``FINDINGS`` that the strict mode refuses.
    - ``ACTION_PROHIBITED`` for a change of stored records while the HSM is in limited-write mode.

    One that needs a login, as all do unless they or their part say otherwise:

    - ``SESSION_CLOSED`` after :meth:`close`, and ``USER_NOT_LOGGED_IN`` without a login.
    - ``DEVICE_REMOVED`` if mutual TLS is enforced, and the connection has no client certificate.
    - ``USER_TYPE_INVALID`` if an admin calls an operation of crypto users.

    One that takes an approval:

    - ``QUORUM_REQUIRED`` if a quorum value asks for an approval, and there is none.
    - ``QUORUM_FAILED`` if its token is not valid for this login, service and key, or its signatures are wrong or
      too few.

    One that takes the handle of a key:

    - ``OBJECT_HANDLE_INVALID`` if there is no such key, or the user does not see it.

    One that uses a key with a mechanism:

    - ``MECHANISM_INVALID`` if the mechanism is unknown, lacks the operation, or is forbidden in FIPS mode.
    - ``MECHANISM_PARAM_INVALID`` if the parameter is missing, needless or invalid.
    - ``KEY_TYPE_INCONSISTENT`` if the mechanism does not work with the key's type.
    - ``KEY_FUNCTION_NOT_PERMITTED`` unless the key's attribute for this use, such as ``SIGN``, is true.
    - ``FUNCTION_FAILED`` in the strict mode, if a token key of a single HSM fails the key availability check.

    One that generates, imports, unwraps or derives a key:

    - ``TEMPLATE_INCOMPLETE`` if the template lacks an attribute that the method asks for.
    - ``TEMPLATE_INCONSISTENT`` if an attribute contradicts the key's value, or this kind of key lacks it.
    - ``ATTRIBUTE_READ_ONLY`` for an attribute that only the HSM sets, ``ATTRIBUTE_VALUE_INVALID`` for an invalid value.
    - ``KEY_TYPE_INCONSISTENT``, ``KEY_SIZE_RANGE`` or ``CURVE_NOT_SUPPORTED`` for a kind of key that the HSM lacks.
    - For a token key, ``DEVICE_MEMORY`` if the HSM is full, and ``FUNCTION_FAILED`` if too few HSMs would hold it.
    """
