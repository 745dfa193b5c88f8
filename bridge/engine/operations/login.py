"""Operations that begin and end a session: second factor, login, logout."""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from functools import partial

from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import is_signed
from bridge.engine.model.users import Actor, Role, User, same_login
from bridge.engine.operations.context import Part
from bridge.engine.operations.lockout import authenticate, wrong_login
from bridge.engine.operations.marks import operation
from bridge.engine.state.session import already_logged_in
from bridge.text import strip_bom_and_newline

_MFA_TOKEN_BYTES = 32
_LOGIN_ID_BYTES = 8


class Login(Part):
    """The login of a session; of these operations, only :meth:`logout` needs one."""

    @property
    def logged_in(self) -> bool:
        """Whether a user is logged in."""
        return self._context.session.user is not None

    @property
    def is_restarting(self) -> bool:
        """Whether a drill has restarted the program, whose next login then replaces the present one."""
        return self._context.session.is_restarting

    @property
    def user_name(self) -> str:
        """The name of the user who is logged in, or empty."""
        user = self._context.session.user
        if user is None:
            return ""
        return user.name

    def mfa_token(self) -> bytes:
        """Return 32 random bytes to sign as a SHA-256 digest, for one login or one change of the second factor.

        It replaces the session's previous token.

        Raises:
            HsmError: ``SESSION_CLOSED`` after :meth:`close`.
        """
        with self._context.audit_refusals(Opcode.GET_MFA_TOKEN):
            self._context.require_open()

        token = secrets.token_bytes(_MFA_TOKEN_BYTES)
        self._context.session.challenge(token)
        return token

    @operation(name="loginAs")
    def login(self, role: Role, name: str, password: bytes, mfa_signature: bytes | None = None) -> None:
        """Log a user in; the name may be in any letter case.

        Args:
            mfa_signature: for a user with a second factor, RSA PKCS#1 v1.5 over the digest of :meth:`mfa_token`.

        Raises:
            HsmError: ``PIN_INCORRECT`` for an unknown user, a wrong password, or a wrong or missing second factor.
            HsmError: ``PIN_LOCKED`` after ``MAX_FAILED_LOGINS`` failures in a row, whatever the password.
            HsmError: ``USER_ALREADY_LOGGED_IN`` if this session has a login.
            HsmError: ``SESSION_CLOSED`` after :meth:`close`.
            HsmError: ``DEVICE_REMOVED`` without the client certificate that mutual TLS asks for.
        """
        number = self._hsm.membership.number
        user = self.admit(role, name, password, mfa_signature)
        self.enter({number: user})

    def admit(self, role: Role, name: str, password: bytes, mfa_signature: bytes | None = None) -> User:
        """Check a login without completing it, and return the user.

        Raises:
            HsmError: as :meth:`login`.
        """
        session = self._context.session
        name = strip_bom_and_newline(name).lower()
        with self._context.audit(Opcode.LOGIN, user=Actor(role, name)) as entry:
            self._context.require_open()
            self._hsm.refresh()
            self._context.require_certificate()
            if session.user is not None and not session.is_restarting:
                raise already_logged_in(session.user)

            digest = session.challenge(None)
            second_factor = partial(_has_signed, digest, mfa_signature)
            known = authenticate(self._context, role, name, password, second_factor)

            plain_password = strip_bom_and_newline(password.decode()).encode()
            if plain_password != password:
                self._context.record_finding("odd-passwords")

            entry.recorded = True  # by enter
            return known

    def enter(self, admitted: Mapping[int, User]) -> None:
        """Complete a login; ``admitted`` has the results of :meth:`admit` by HSM number.

        Raises:
            HsmError: ``PIN_INCORRECT`` if the user was deleted, or got other credentials, since :meth:`admit`.
            HsmError: ``USER_ALREADY_LOGGED_IN`` or ``SESSION_CLOSED``, as :meth:`login`.
        """
        session = self._context.session
        known = admitted[self._hsm.membership.number]
        user = Actor(known.role, known.name)

        with self._context.audit(Opcode.LOGIN, user=user) as entry:
            login = secrets.token_hex(_LOGIN_ID_BYTES)
            session.log_in(user.with_login(login, admitted))
            try:
                self._hsm.record(entry)
                # A later change of the user sees this login. An earlier change is seen here, because the
                # record was written after both.
                current = self._hsm.find_user(known.role, known.name)
                if not same_login(current, known):
                    raise wrong_login(known.role, known.name)
            except BaseException:
                session.log_out()
                raise

        self._context.count_login()

    def logout(self) -> None:
        """End the login and destroy the session keys.

        Raises:
            HsmError: ``USER_NOT_LOGGED_IN`` if there is no login, ``SESSION_CLOSED`` after :meth:`close`.
        """
        with self._context.audit(Opcode.LOGOUT):
            self._context.require_open()
            self._context.session.log_out()

    def close(self) -> None:
        """End the session and destroy its session keys; closing twice does nothing."""
        if not self._context.session.closed:
            with self._context.audit(Opcode.CLOSE_SESSION):
                self._context.session.close()

    def record_end(self) -> None:
        """Record that the session ended without :meth:`close`, for example with its last connection."""
        with self._context.audit(Opcode.CLOSE_SESSION):
            pass


def _has_signed(digest: bytes | None, signature: bytes | None, user: User) -> bool:
    if digest is None or signature is None or user.approver_key is None:
        return False
    return is_signed(user.approver_key, digest, signature)
