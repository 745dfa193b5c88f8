"""Operations that manage users (user guide, "manage-hsm-users-chsm-cli")."""

from __future__ import annotations

import hashlib
from dataclasses import replace

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.limits import MAX_USERS_HSM1
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.passwords import PasswordHash
from bridge.engine.model.quorum import NO_KEY, Approval, Service, approver_key, is_signed
from bridge.engine.model.users import FIRST_ADMIN, Actor, Role, User, UserInfo, new_user
from bridge.engine.operations.approvals import approve, find_token
from bridge.engine.operations.context import Context, Part
from bridge.engine.operations.marks import operation
from bridge.engine.state.storage import Transaction

_MANAGED_ROLES = (Role.ADMIN, Role.CRYPTO_USER)


class UserManagement(Part):
    """Admins manage users; the others may only change their own account. Names may be in any letter case.

    Creating, deleting or changing another user needs an approval if the service ``USER`` has a quorum value.
    """

    def users(self) -> list[UserInfo]:
        """Return all users in the order of creation; needs no login."""
        users = sorted(self._hsm.users(), key=lambda user: (user.number, user.role, user.name))
        return [user.info for user in users]

    @operation(everywhere=True)
    def create_user(self, role: Role, name: str, password: bytes, approval: Approval | None = None) -> UserInfo:
        """Create a user; the same name may exist in the other role.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin.
            HsmError: ``ARGUMENTS_BAD`` for an internal role, an invalid name, or a user who exists.
            HsmError: ``PIN_LEN_RANGE`` if the password is too short or too long, ``PIN_INVALID`` if it has a colon or
                is not UTF-8.
            HsmError: ``DEVICE_MEMORY`` if the HSM has no room for another user.
        """
        opcode = Opcode.CREATE_CO if role is Role.ADMIN else Opcode.CREATE_USER
        with self._context.audit(opcode, user=Actor(role, name.lower())) as entry:
            self._context.require_admin("creates users")
            require_managed_role(role)
            user = new_user(role, name, password, hasher=self._context.rules.hasher)

            with self._context.transaction(entry) as transaction:
                return add_user(self._context, transaction, user, approval).info

    @operation(everywhere=True)
    def delete_user(self, role: Role, name: str, approval: Approval | None = None) -> UserInfo:
        """Delete a user with the user's shares and tokens, and return the user's last description.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin; also for the caller's own account, for the
                owner of keys, and if a key or a service would have too few approvers left.
            HsmError: ``ARGUMENTS_BAD`` for an unknown user or an internal role.
            HsmError: ``USER_ALREADY_LOGGED_IN`` if the user is logged in to another session.
        """
        with self._context.audit(Opcode.DELETE_USER, user=Actor(role, name.lower())) as entry:
            actor = self._context.require_admin("deletes users")
            require_managed_role(role)

            with self._context.transaction(entry) as transaction:
                user = self._hsm.user(role, name)
                if actor.is_user(user.role, user.name):
                    raise HsmError(
                        ReturnCode.ACTION_PROHIBITED, f"The admin {user.name!r} is logged in to this session."
                    )

                if user.role is Role.CRYPTO_USER:
                    self._unshare_keys(transaction, user.name)
                else:
                    self._require_enough_admins(user.name)
                approve(self._context, transaction, approval, Service.USER)
                require_logged_out(self._context, user)

                transaction.delete(user)
                for token in self._hsm.tokens():
                    if token.belongs_to(user):
                        transaction.delete(token)
            return user.info

    def _require_enough_admins(self, name: str) -> None:
        """Refuse to delete an admin if a service could never be approved again."""
        needed = max(self._hsm.settings.quorum_values)
        admins = sum(user.role is Role.ADMIN for user in self._hsm.users())
        if needed >= admins:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"Without the admin {name!r} nobody could give the {needed} approvals that services need: "
                "create another admin first, or lower the values with `hsmbridge quorum token-sign set-quorum-value`.",
            )

    def _unshare_keys(self, transaction: Transaction, name: str) -> None:
        """Stop sharing keys with a crypto user; refuse one who owns keys."""
        keys = self._hsm.all()
        owned = [obj for obj in keys if obj.owner == name]
        if owned:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The crypto user {name!r} owns {len(owned)} keys, such as {owned[0]}: delete them first.",
            )

        shared = [obj for obj in keys if name in obj.shared_with]
        for obj in shared:
            left = replace(obj, shared_with=obj.shared_with - {name})
            needed = max(left.quorum)
            if needed > 1 + len(left.shared_with):
                raise HsmError(
                    ReturnCode.ACTION_PROHIBITED,
                    f"Without the crypto user {name!r} nobody could give the {needed} approvals that {obj} needs: "
                    "have its owner share it with another first, or delete it.",
                )
            transaction.put(left)

    @operation(everywhere=True, later=1)
    def change_password(
        self, role: Role, name: str, password: bytes, approval: Approval | None = None, deregister_quorum: bool = False
    ) -> UserInfo:
        """Set a password, unlock the account, and remove the second factor.

        Args:
            deregister_quorum: whether to remove the approver's key too. One that is the second factor is always
                removed.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for another user's account, unless the caller is an admin.
            HsmError: ``ARGUMENTS_BAD`` for an unknown user or an internal role.
            HsmError: ``PIN_LEN_RANGE`` or ``PIN_INVALID``, as :meth:`create_user`.
            HsmError: ``USER_ALREADY_LOGGED_IN`` if the user is logged in to another session.
        """
        with self._context.audit(Opcode.CHANGE_PSWD, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "changes the password of another user")
            new = new_user(role, name, password, hasher=self._context.rules.hasher).password
            return self._change(entry, role, name, approval, own=own, remove_key=deregister_quorum, password=new)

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
        """Set a password and a second factor, which every later login requires, and unlock the account.

        Args:
            public_key: RSA-2048, SubjectPublicKeyInfo in PEM or DER. It becomes the user's key for approvals too.
            signature: made by its private half over the digest of :meth:`Login.mfa_token`.

        Raises:
            HsmError: ``PUBLIC_KEY_INVALID`` for another kind of key.
            HsmError: ``SIGNATURE_INVALID`` if the signature is wrong, or the session has no unused token.
            HsmError: as :meth:`change_password`.
        """
        with self._context.audit(Opcode.REGISTER_MFA_KEY, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "changes the password of another user")
            key = approver_key(public_key)
            digest = self._context.session.challenge(None)
            if digest is None or not is_signed(key, digest, signature):
                raise HsmError(
                    ReturnCode.SIGNATURE_INVALID,
                    "The signature does not match the key and this session's latest token; "
                    "sign the token with `openssl pkeyutl -sign -inkey key.pem -pkeyopt digest:sha256`.",
                )

            new = new_user(role, name, password, hasher=self._context.rules.hasher).password
            return self._change(entry, role, name, approval, own=own, password=new, second_factor=key)

    @operation(everywhere=True, later=1)
    def deregister_mfa(
        self, role: Role, name: str, approval: Approval | None = None, deregister_quorum: bool = False
    ) -> UserInfo:
        """Remove a user's second factor, if any; the password stays.

        Args:
            deregister_quorum: as for :meth:`change_password`.

        Raises:
            HsmError: ``ACTION_PROHIBITED``, ``ARGUMENTS_BAD`` or ``USER_ALREADY_LOGGED_IN``, as
                :meth:`change_password`.
        """
        with self._context.audit(Opcode.DEREGISTER_MFA_KEY, user=Actor(role, name.lower())) as entry:
            own = self._is_own(role, name, "removes the second factor of another user")
            return self._change(entry, role, name, approval, own=own, remove_key=deregister_quorum)

    def _is_own(self, role: Role, name: str, what: str) -> bool:
        """Return whether an account is the caller's own; if not, only an admin may do ``what``."""
        own = self._context.actor().is_user(role, name.lower())
        if not own:
            self._context.require_admin(what)
            require_managed_role(role)
        return own

    def _change(
        self,
        entry: Entry,
        role: Role,
        name: str,
        approval: Approval | None,
        *,
        own: bool,
        remove_key: bool = False,
        password: PasswordHash | None = None,
        second_factor: bytes | None = None,
    ) -> UserInfo:
        """Change an account's credentials; its old second factor is always removed.

        Args:
            own: whether it is the caller's account, which needs no approval.
            remove_key: whether to remove an approver's key that is not a second factor.
            password: the new one, which unlocks the account; None keeps the old one.
            second_factor: the public key of the new one, if any.
        """
        with self._context.transaction(entry) as transaction:
            user = self._hsm.user(role, name)
            if user.mfa or remove_key:
                # The second factor is the approver's key, so both are removed (user guide, "quorum-mfa-cloudhsm-cli").
                user = replace(user, mfa=False, approver_key=None)
            if password is not None:
                user = replace(user, password=password, failures=0)
            if second_factor is not None:
                user = replace(user, mfa=True, approver_key=second_factor)

            if not own:
                approve(self._context, transaction, approval, Service.USER)
            require_logged_out(self._context, user)
            transaction.put(user)
        return user.info

    @operation(everywhere=True)
    def activate(self, password: bytes) -> UserInfo:
        """Set the first password of a new HSM's admin, once (user guide, "activate-cluster"); needs no login.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the HSM is activated already.
            HsmError: ``PIN_LEN_RANGE`` or ``PIN_INVALID``, as :meth:`create_user`.
            HsmError: ``SESSION_CLOSED`` after :meth:`close`.
        """
        with self._context.audit(Opcode.CHANGE_PSWD, user=Actor(Role.UNACTIVATED_ADMIN, FIRST_ADMIN)) as entry:
            self._context.require_open()
            # Anybody may call this, so check before the expensive hash.
            self._unactivated_admin()
            admin = new_user(Role.ADMIN, FIRST_ADMIN, password, hasher=self._context.rules.hasher)

            with self._context.transaction(entry) as transaction:
                found = self._unactivated_admin()
                admin = replace(admin, number=found.number)
                transaction.delete(found)
                transaction.put(admin)
            return admin.info

    def _unactivated_admin(self) -> User:
        for user in self._hsm.users():
            if user.role is Role.UNACTIVATED_ADMIN:
                return user
        # Scripts compare the whole text with AWS's, so it has no remedy and no full stop.
        raise HsmError(ReturnCode.ACTION_PROHIBITED, "Cluster has already been activated", finding=NO_FINDING)

    @operation(everywhere=True)
    def register_approver_key(self, public_key: bytes, approval_data: bytes, signature: bytes) -> UserInfo:
        """Register the caller's key for approvals (user guide, "quorum-auth-chsm-cli").

        Args:
            public_key: as for :meth:`change_mfa`.
            approval_data: that of this login's ``REGISTRATION`` token, which is consumed.
            signature: made by the key's private half over the approval data, RSA PKCS#1 v1.5 with SHA-256.

        Raises:
            HsmError: ``PUBLIC_KEY_INVALID`` unless the key is RSA-2048.
            HsmError: ``QUORUM_FAILED`` if the token or the signature is not valid.
            HsmError: ``ACTION_PROHIBITED`` if this would replace the user's second factor.
        """
        with self._context.audit(Opcode.REGISTER_QUORUM_KEY) as entry:
            actor = self._context.actor()
            key = approver_key(public_key)

            with self._context.transaction(entry) as transaction:
                token = find_token(self._context, Approval(approval_data), Service.REGISTRATION, NO_KEY)
                if not is_signed(key, hashlib.sha256(approval_data).digest(), signature):
                    raise HsmError(
                        ReturnCode.QUORUM_FAILED,
                        "InvalidQuorumSignature: "
                        "the registration token was not signed with the private half of this key.",
                    )

                user = self._hsm.user(actor.role, actor.name)
                if user.mfa and user.approver_key != key:
                    raise HsmError(
                        ReturnCode.ACTION_PROHIBITED,
                        f"The key of {actor.role.value} {actor.name!r} is the second factor too: "
                        "change it with `user change-mfa token-sign`.",
                    )

                changed = replace(user, approver_key=key)
                transaction.delete(token)
                transaction.put(changed)
            return changed.info


def add_user(context: Context, transaction: Transaction, new: User, approval: Approval | None) -> User:
    """Add a user, with a new number if its own is taken; return the user as added.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the user exists, ``DEVICE_MEMORY`` if there are too many, and as :func:`approve`.
    """
    users = context.hsm.users()
    if any(user.role == new.role and user.name == new.name for user in users):
        # Scripts look for AWS's first three words.
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"User already exists. The {new.role.value} {new.name!r} exists already: choose another name.",
            finding=NO_FINDING,
        )

    limit = context.hsm.profile.users
    if len(users) >= limit:
        raise HsmError(
            ReturnCode.DEVICE_MEMORY, f"The HSM has {limit:,} users, the maximum; delete others first.", finding="quota"
        )
    if len(users) >= MAX_USERS_HSM1:
        context.record_finding("hsm2m-only", "users")
    approve(context, transaction, approval, Service.USER)

    # A user without a number has 0.
    taken = {0} | {user.number for user in users}
    if new.number in taken:
        new = replace(new, number=1 + max(taken))
    transaction.put(new)
    return new


def require_logged_out(context: Context, user: User) -> None:
    """Refuse to change a user who is logged in to another session (user guide, "cloudhsm_cli-user-delete").

    Raises:
        HsmError: ``USER_ALREADY_LOGGED_IN``.
    """
    if context.session.is_logged_in_elsewhere(Actor(user.role, user.name)):
        raise HsmError(
            ReturnCode.USER_ALREADY_LOGGED_IN,
            f"The {user.role.value} {user.name!r} is logged in to another session: "
            "log out there, or end the program that is logged in, and try again.",
            finding="not-permitted",
        )


def require_managed_role(role: Role) -> None:
    """Refuse the internal roles, which cannot be created, deleted or copied.

    Raises:
        HsmError: ``ARGUMENTS_BAD``.
    """
    if role not in _MANAGED_ROLES:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"Users are managed in the roles {' and '.join(each.value for each in _MANAGED_ROLES)}, not {role.value}.",
            finding="not-permitted",
        )
