"""One HSM, as the doors and its cluster see it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.audit import Event, Opcode
from bridge.engine.model.profiles import HsmType, Mode, mode_of
from bridge.engine.model.settings import Settings
from bridge.engine.model.users import FIRST_ADMIN, Actor, Role, User, new_user, user_without_login
from bridge.engine.operations.context import Context
from bridge.engine.operations.session_rules import SessionRules
from bridge.engine.session import Session
from bridge.engine.state.hsm import State
from bridge.engine.state.session import SessionState
from bridge.engine.state.storage import Encoded, Record

_APPLIANCE_USER = "app_user"
_CREATION_OPCODES = {Role.CRYPTO_USER: Opcode.CREATE_USER, Role.APPLIANCE_USER: Opcode.CREATE_APPLIANCE_USER}
"""All other first users are admins."""


class Hsm(State):
    """An HSM; users work with it through sessions."""

    def initialize(
        self,
        admin_password: bytes,
        user: str,
        password: bytes,
        mode: Mode | None = None,
        hsm_type: HsmType = HsmType.HSM2M_MEDIUM,
        *,
        random_passwords: bool = False,
    ) -> None:
        """Create the first admin, named ``admin``, and the first crypto user, both or neither.

        Args:
            mode: it is permanent; None means the type's default.
            random_passwords: whether the passwords cannot be guessed, so that a fast hash is enough.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the type lacks the mode, or the user's name is invalid.
            HsmError: ``PIN_LEN_RANGE`` or ``PIN_INVALID`` for an invalid password.
            HsmError: ``ACTION_PROHIBITED`` if the HSM has users already.
        """
        settings = Settings(mode_of(hsm_type, mode), hsm_type=hsm_type)
        admin = new_user(Role.ADMIN, FIRST_ADMIN, admin_password, random=random_passwords)
        crypto_user = new_user(Role.CRYPTO_USER, user, password, random=random_passwords)
        appliance_user = user_without_login(Role.APPLIANCE_USER, _APPLIANCE_USER)
        self._add_first_users([admin, appliance_user, crypto_user], settings)

    def initialize_unactivated(self, mode: Mode | None = None, hsm_type: HsmType = HsmType.HSM2M_MEDIUM) -> None:
        """Create the users of an HSM that is activated later, as AWS delivers it; see :meth:`initialize`.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the type lacks the mode, ``ACTION_PROHIBITED`` if the HSM has users already.
        """
        settings = Settings(mode_of(hsm_type, mode), hsm_type=hsm_type)
        admin = user_without_login(Role.UNACTIVATED_ADMIN, FIRST_ADMIN)
        appliance_user = user_without_login(Role.APPLIANCE_USER, _APPLIANCE_USER)
        self._add_first_users([admin, appliance_user], settings)

    def _add_first_users(self, users: Sequence[User], settings: Settings) -> None:
        with self.transaction() as transaction:
            if self._users:
                raise HsmError(ReturnCode.ACTION_PROHIBITED, "This HSM already has its first users.")

            for number, user in enumerate(users, 1):
                transaction.put(replace(user, number=number))
            transaction.put(settings)

            now = self.now_us()
            transaction.audit(Event(Opcode.INIT_TOKEN, now))
            for user in users:
                opcode = _CREATION_OPCODES.get(user.role, Opcode.CREATE_CO)
                transaction.audit(Event(opcode, now, user=Actor(user.role, user.name)))
            transaction.audit(Event(Opcode.INIT_DONE, now))

    def open_session(
        self,
        rules: SessionRules | None = None,
        state: SessionState | None = None,
        ivs: dict[bytes, None] | None = None,
    ) -> Session:
        """Open a session without a login; ``state`` holds its login and session keys, ``ivs`` its unused IVs."""
        if rules is None:
            rules = SessionRules()
        if state is None:
            state = SessionState(self._presence)
        return Session(Context(self, rules, state, ivs))

    def records(self) -> list[Record]:
        """Return all users, settings, tokens, certificates and token keys, as of now."""
        self.catch_up()
        with self.lock:
            keys = [stored.key for stored in self._keys.intact_keys().values()]
            return [self._settings, *self._users.values(), *self._tokens.values(), *self._certificates.values(), *keys]

    def encoded_records(self) -> list[Encoded]:
        """Return the stored records that other HSMs of the cluster, and backups, share."""
        return self._storage.encoded_records()

    def versions(self) -> dict[int, int]:
        """Return the version of each token key and certificate by handle, as of now."""
        self.catch_up()
        with self.lock:
            keys = {handle: stored.version for handle, stored in self._keys.intact_keys().items()}
            return dict.fromkeys(self._certificates, 0) | keys

    def summary(self) -> object:
        """Return a value that is equal at HSMs with the same token keys and certificates, as of the last refresh."""
        with self.lock:
            return self._keys.summary(), self._certificates.keys()

    def version(self, handle: int) -> int:
        """Return the version of a token key as of the last refresh; -1 if it is not here, or not intact."""
        return self._keys.version(handle)

    @property
    def key_count(self) -> int:
        """The number of intact token keys, as of the last refresh."""
        with self.lock:
            return self._keys.summary().intact

    def destroyed_handles(self) -> set[int]:
        """Return the handles of all deleted token keys and certificates."""
        return self._storage.destroyed_handles()

    def has_user(self, role: Role, name: str) -> bool:
        """Return whether there is a user, as of the last refresh."""
        return (role, name) in self._users
