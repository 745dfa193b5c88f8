"""User management as a session's operations (user guide, "manage-hsm-users-chsm-cli")."""

from __future__ import annotations

import hashlib
from dataclasses import replace
from typing import Any

from bridge.engine.audit import Entry, Opcode
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_USERS_HSM1
from bridge.engine.operation_marks import operation
from bridge.engine.quorum import Approval, Service, approver_key, is_signed
from bridge.engine.quorum_checks import approve, find_token
from bridge.engine.session_context import Context, Part
from bridge.engine.storage import Transaction
from bridge.engine.users import FIRST_ADMIN, Actor, Role, User, UserInfo, new_user

_PEOPLE = (Role.ADMIN, Role.CRYPTO_USER)


class Accounts(Part):
    """The users of the HSM.

    Admins manage them. Each change needs an approval if the service ``USER`` has a quorum value, but for what users
    change of their own accounts. You cannot delete or change a user who is logged in to another session
    (``USER_ALREADY_LOGGED_IN``).
    """

    def users(self) -> list[UserInfo]:
        """Return all users in the order in which they were made; needs no login."""
        return [user.info for user in sorted(self._hsm.users(), key=lambda user: (user.number, user.role, user.name))]

    @operation(everywhere=True)
    def create_user(self, role: Role, name: str, password: bytes, approval: Approval | None = None) -> UserInfo:
        """Create a user; see :func:`bridge.engine.users.new_user` for name and password.

        The same name may exist in the other role. Raises ``ACTION_PROHIBITED`` unless an admin asks; ``ARGUMENTS_BAD``
        for the role, the name, or one that exists; ``PIN_LEN_RANGE`` or ``PIN_INVALID`` for the password;
        ``DEVICE_MEMORY`` if the HSM has no room.
        """
        opcode = Opcode.CREATE_CO if role is Role.ADMIN else Opcode.CREATE_USER
        with self._context.audited(opcode, user=Actor(role, name.lower())) as entry:
            self._context.admin("creates users")
            require_person(role)
            made = new_user(role, name, password, hasher=self._context.rules.hasher)
            with self._context.changing(entry) as transaction:
                return add_user(self._context, transaction, made, approval).info

    @operation(everywhere=True)
    def delete_user(self, role: Role, name: str, approval: Approval | None = None) -> UserInfo:
        """Delete a user; return the user as before.

        Raises ``ACTION_PROHIBITED`` unless an admin asks, for the admin's own account, for a crypto user who owns keys,
        and if a key or a service then has too few approvers; ``ARGUMENTS_BAD`` if there is no such user.
        """
        with self._context.audited(Opcode.DELETE_USER, user=Actor(role, name.lower())) as entry:
            actor = self._context.admin("deletes users")
            require_person(role)
            with self._context.changing(entry) as transaction:
                user = self._hsm.user(role, name)
                if (user.role, user.name) == actor[:2]:
                    raise HsmError(
                        ReturnCode.ACTION_PROHIBITED, f"The admin {user.name!r} is logged in to this session."
                    )
                if user.role is Role.CRYPTO_USER:
                    self._give_up_keys(transaction, user.name)
                else:
                    self._require_enough_admins(user.name)
                approve(self._context, transaction, approval, Service.USER)
                require_logged_out(self._context, user)
                transaction.delete(user)
                for token in self._hsm.tokens():
                    if (token.role, token.name) == (user.role, user.name):
                        transaction.delete(token)
            return user.info

    def _require_enough_admins(self, name: str) -> None:
        """Refuse to delete an admin without whom a service has too few approvers, for good."""
        needed = max(self._hsm.settings.quorum_values)
        if needed >= sum(user.role is Role.ADMIN for user in self._hsm.users()):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"Without the admin {name!r} nobody could give the {needed} approvals that services need: create "
                "another admin first, or lower the values with `hsmbridge quorum token-sign set-quorum-value`.",
            )

    def _give_up_keys(self, transaction: Transaction, name: str) -> None:
        """Stop sharing keys with a crypto user; refuse one who owns keys."""
        keys = self._hsm.all()
        owned = [obj for obj in keys if obj.owner == name]
        shared = [obj for obj in keys if name in obj.shared_with]
        if owned:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The crypto user {name!r} owns {len(owned)} keys, such as {owned[0]}: delete them first.",
            )
        for obj in shared:
            left = replace(obj, shared_with=obj.shared_with - {name})
            if max(left.quorum) > 1 + len(left.shared_with):
                raise HsmError(
                    ReturnCode.ACTION_PROHIBITED,
                    f"Without the crypto user {name!r} nobody could give the {max(left.quorum)} approvals that {obj} "
                    "needs: have its owner share it with another first, or delete it.",
                )
            transaction.put(left)

    @operation(everywhere=True, later=1)
    def change_password(
        self, role: Role, name: str, password: bytes, approval: Approval | None = None, deregister_quorum: bool = False
    ) -> UserInfo:
        """Set a user's password, unlock the account, and remove the second factor and, if asked, the approver's key.

        Raises ``ACTION_PROHIBITED`` if a crypto user asks for another's password, ``ARGUMENTS_BAD`` if there is no such
        user, and ``PIN_LEN_RANGE`` or ``PIN_INVALID`` for the password.
        """
        with self._context.audited(Opcode.CHANGE_PSWD, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "changes the password of another user")
            new = new_user(role, name, password, hasher=self._context.rules.hasher).password
            return self._change(entry, role, name, approval, own, deregister_quorum, password=new, failures=0)

    @operation(everywhere=True)
    def change_mfa(
        self,
        role: Role,
        name: str,
        password: bytes,
        public_key: bytes,
        signature: bytes,
        approval: Approval | None = None,
    ) -> UserInfo:
        """Set a user's password together with a second factor, which every login asks for from then on.

        The public key checks the factor: RSA-2048, SubjectPublicKeyInfo in PEM or DER. Its private half made the
        signature, over the digest of :meth:`Login.mfa_token`. Raises ``PUBLIC_KEY_INVALID``, ``SIGNATURE_INVALID``, and
        as :meth:`change_password`.
        """
        with self._context.audited(Opcode.REGISTER_MFA_KEY, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "changes the password of another user")
            key = approver_key(public_key)
            digest = self._context.session.challenge(None)
            if digest is None or not is_signed(key, digest, signature):
                raise HsmError(
                    ReturnCode.SIGNATURE_INVALID,
                    "The signature is not the key's over the token that this session made last; sign it with "
                    "`openssl pkeyutl -sign -inkey key.pem -pkeyopt digest:sha256`.",
                )
            new = new_user(role, name, password, hasher=self._context.rules.hasher).password
            factor = {"mfa": True, "approver_key": key}
            return self._change(entry, role, name, approval, own, no_key=False, password=new, failures=0, **factor)

    @operation(everywhere=True, later=1)
    def deregister_mfa(
        self, role: Role, name: str, approval: Approval | None = None, deregister_quorum: bool = False
    ) -> UserInfo:
        """Remove a user's second factor, if there is one, and, if asked, the approver's key; the password stays.

        Raises ``ACTION_PROHIBITED`` if a crypto user asks for another, and ``ARGUMENTS_BAD`` if there is no such user.
        """
        with self._context.audited(Opcode.DEREGISTER_MFA_KEY, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "removes the second factor of another user")
            return self._change(entry, role, name, approval, own, deregister_quorum)

    def _is_own(self, role: Role, name: str, what: str) -> bool:
        """Tell whether an account is the caller's own; if not, only an admin may do ``what``."""
        own = (role, name.lower()) == self._context.actor()[:2]
        if not own:
            self._context.admin(what)
            require_person(role)
        return own

    def _change(
        self, entry: Entry, role: Role, name: str, approval: Approval | None, own: bool, no_key: bool, **new: Any
    ) -> UserInfo:
        """Remove an account's second factor and set ``new`` values, with an approval unless it is the caller's own."""
        with self._context.changing(entry) as transaction:
            user = self._hsm.user(role, name)
            # The second factor is the approver's key, and takes it along (user guide, "quorum-mfa-cloudhsm-cli").
            changed = replace(replace(user, mfa=False, approver_key=None) if user.mfa or no_key else user, **new)
            if not own:
                approve(self._context, transaction, approval, Service.USER)
            require_logged_out(self._context, user)
            transaction.put(changed)
        return changed.info

    @operation(everywhere=True)
    def activate(self, password: bytes) -> UserInfo:
        """Give the admin of a new HSM its first password (user guide, "activate-cluster"); needs no login.

        Raises ``ACTION_PROHIBITED`` if that was done, ``PIN_LEN_RANGE`` or ``PIN_INVALID``.
        """
        with self._context.audited(Opcode.CHANGE_PSWD, user=Actor(Role.UNACTIVATED_ADMIN, FIRST_ADMIN)) as entry:
            self._context.require_open()
            # Anybody may ask, and hashing a password is work: first whether there is anything to activate.
            self._unactivated()
            admin = new_user(Role.ADMIN, FIRST_ADMIN, password, hasher=self._context.rules.hasher)
            with self._context.changing(entry) as transaction:
                found = self._unactivated()
                admin = replace(admin, number=found.number)
                transaction.delete(found)
                transaction.put(admin)
            return admin.info

    def _unactivated(self) -> User:
        for user in self._hsm.users():
            if user.role is Role.UNACTIVATED_ADMIN:
                return user
        raise HsmError(ReturnCode.ACTION_PROHIBITED, "This HSM has been activated: its admin has a password.")

    @operation(everywhere=True)
    def register_approver_key(self, public_key: bytes, approval_data: bytes, signature: bytes) -> UserInfo:
        """Register the key with which the user who is logged in approves (user guide, "quorum-auth-chsm-cli").

        The key is RSA-2048, SubjectPublicKeyInfo in PEM or DER. The approval data are those of a token for
        ``REGISTRATION`` from this login. The signature over their SHA-256 digest, RSA PKCS#1 v1.5, proves that the user
        has the private half.

        Raises ``PUBLIC_KEY_INVALID``, ``QUORUM_FAILED``, or ``ACTION_PROHIBITED`` if the key is the user's second
        factor, which only changes with it.
        """
        with self._context.audited(Opcode.REGISTER_QUORUM_KEY) as entry:
            actor = self._context.actor()
            key = approver_key(public_key)
            with self._context.changing(entry) as transaction:
                token = find_token(self._context, Approval(approval_data), Service.REGISTRATION, 0)
                if not is_signed(key, hashlib.sha256(approval_data).digest(), signature):
                    raise HsmError(
                        ReturnCode.QUORUM_FAILED,
                        "InvalidQuorumSignature: the registration token was not signed with the private half of this "
                        "key.",
                    )
                user = self._hsm.user(actor.role, actor.name)
                if user.mfa and user.approver_key != key:
                    raise HsmError(
                        ReturnCode.ACTION_PROHIBITED,
                        f"The key of {actor.role.value} {actor.name!r} is the second factor too: change it with "
                        "`user change-mfa token-sign`.",
                    )
                changed = replace(user, approver_key=key)
                transaction.delete(token)
                transaction.put(changed)
            return changed.info


def add_user(context: Context, transaction: Transaction, made: User, approval: Approval | None) -> User:
    """Add a user if there is room, with its number if that is free; return the user as added.

    Raises ``ARGUMENTS_BAD`` if the name is taken, ``DEVICE_MEMORY``, ``QUORUM_REQUIRED`` or ``QUORUM_FAILED``.
    """
    users = context.hsm.users()
    if any((user.role, user.name) == (made.role, made.name) for user in users):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is a {made.role.value} {made.name!r} already.")
    limit = context.hsm.profile.users
    if len(users) >= limit:
        raise HsmError(
            ReturnCode.DEVICE_MEMORY,
            f"The HSM has {limit:,} users, as many as it has room for; delete others first.",
        )
    if len(users) >= MAX_USERS_HSM1:
        context.use_addition("hsm2m-only", "users")
    approve(context, transaction, approval, Service.USER)
    taken = {0, *(user.number for user in users)}
    if made.number in taken:
        made = replace(made, number=1 + max(taken))
    transaction.put(made)
    return made


def require_logged_out(context: Context, user: User) -> None:
    """Refuse to change a user who is logged in to another session, in any process.

    User guide, "cloudhsm_cli-user-delete" and "cloudhsm_cli-user-change-password".
    """
    if context.session.elsewhere(Actor(user.role, user.name)):
        raise HsmError(
            ReturnCode.USER_ALREADY_LOGGED_IN,
            f"The {user.role.value} {user.name!r} is logged in to another session: log out there, or end the "
            "program that is logged in, and try again.",
        )


def require_person(role: Role) -> None:
    """Refuse the roles that nobody creates, deletes or copies: ``ARGUMENTS_BAD``."""
    if role not in _PEOPLE:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"Users are managed in the roles {' and '.join(each.value for each in _PEOPLE)}, not {role.value}.",
        )
