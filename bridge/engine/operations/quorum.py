"""Operations that manage quorum values and quorum tokens."""

from __future__ import annotations

from dataclasses import replace

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.limits import MAX_QUORUM, MAX_TOKENS, MIN_QUORUM
from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import (
    ADMIN_SERVICES,
    KEY_SERVICES,
    NO_KEY,
    OFF,
    Approval,
    Service,
    Timeouts,
    Token,
    TokenInfo,
    invalid_value,
    new_token,
)
from bridge.engine.model.settings import QuorumValues
from bridge.engine.model.users import Actor, Role
from bridge.engine.operations.approvals import approve, required_for
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.state.storage import Transaction


class QuorumManagement(Part):
    """The quorum values of the admins' services, and quorum tokens."""

    def quorum_values(self) -> dict[Service, int]:
        """Return the number of approvals that each admin service needs, 1 for none; needs no login."""
        values = self._hsm.settings.quorum_values
        return {service: getattr(values, service.value) for service in self._hsm.profile.services}

    @operation(everywhere=True)
    def set_quorum_value(self, service: Service, value: int, approval: Approval | None = None) -> None:
        """Set a service's quorum value, as an admin (user guide, "quorum-auth-chsm-cli-first-time").

        Set ``QUORUM`` first: no other value may exceed it, and this operation needs its approval.

        Args:
            value: the number of approvals; 1 means none.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin.
            HsmError: ``ARGUMENTS_BAD`` for a service that :meth:`quorum_values` does not list.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` if the value is out of range or above the number of admins, or if
                another service would need more approvals than ``QUORUM``.
        """
        with self._context.audit(Opcode.SET_M_VALUE) as entry:
            self._context.require_admin("sets quorum values")
            services = self._hsm.profile.services
            if service not in services:
                raise HsmError(
                    ReturnCode.ARGUMENTS_BAD,
                    f"The service {service} has no quorum value in this HSM; {', '.join(services)} have.",
                    finding="not-permitted",
                )

            with self._context.transaction(entry) as transaction:
                settings = self._hsm.settings
                values = settings.quorum_values._replace(**{service.value: value})
                admins = sum(user.role is Role.ADMIN for user in self._hsm.users())
                _require_values(values, value, admins)

                approve(self._context, transaction, approval, Service.QUORUM)
                transaction.put(replace(settings, quorum_values=values))

    def timeouts(self) -> Timeouts:
        """Return the lifetimes of tokens; needs no login."""
        return self._hsm.settings.timeouts

    @operation(everywhere=True)
    def set_timeouts(self, generated: int | None = None, approved: int | None = None) -> Timeouts:
        """Set the lifetimes of tokens in seconds, as an admin, and return both; None keeps a value.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` if a lifetime is out of range.
        """
        with self._context.audit(Opcode.SET_TOKEN_TIMEOUT) as entry:
            self._context.require_admin("sets the timeouts of tokens")

            with self._context.transaction(entry) as transaction:
                settings = self._hsm.settings
                new = settings.timeouts.changed(generated, approved)
                transaction.put(replace(settings, timeouts=new))
            return new

    def generate_token(self, service: Service, key: int | None = None) -> bytes:
        """Create a token for one operation of this login, and return its approval data.

        It replaces the user's previous token for the same service and key.

        Args:
            key: a handle for ``KEY_USAGE`` and ``KEY_MANAGEMENT``; None for the other services.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for a missing or needless key, or a service that this type of HSM lacks.
            HsmError: ``ACTION_PROHIBITED`` for a service of the other role.
            HsmError: ``KEY_FUNCTION_NOT_PERMITTED`` for a key without quorum values.
            HsmError: ``DEVICE_MEMORY`` if the HSM has no room for another token.
        """
        handle = key or NO_KEY
        with self._context.audit(Opcode.GET_TOKEN, key=handle) as entry:
            actor = self._context.actor()
            self._check_token_request(actor, service, key)

            with self._context.transaction(entry) as transaction:
                if key is not None:
                    self._require_key_with_quorum(actor, service, key)

                self._record_active_tokens(actor, service)
                now = self._hsm.now_ms() // 1000
                remaining = self._make_room_for_token(transaction, actor, service, handle)
                made = new_token(service, actor, handle, now, remaining)
                transaction.put(made)
            return made.approval_data

    def _check_token_request(self, actor: Actor, service: Service, key: int | None) -> None:
        if service in KEY_SERVICES and key is None:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A token for {service} needs a key.", finding=NO_FINDING)
        if service not in KEY_SERVICES and key is not None:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A token for {service} takes no key.", finding=NO_FINDING)

        _require_role(actor, service)
        if service in ADMIN_SERVICES and service not in self._hsm.profile.services:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"This HSM's type has no service {service}.", finding="hsm2m-only")

    def _require_key_with_quorum(self, actor: Actor, service: Service, key: int) -> None:
        obj = self._context.key(key, actor.name)
        if not required_for(obj.quorum, service):
            raise HsmError(
                ReturnCode.KEY_FUNCTION_NOT_PERMITTED,
                f"{obj} has no quorum value for {service}: it needs no approval.",
                finding=NO_FINDING,
            )

    def _record_active_tokens(self, actor: Actor, service: Service) -> None:
        """Record a new token for a service that has an active one.

        All of AWS's pages allow an admin only one for each service. They disagree about keys and about other users.
        """
        if service is Service.REGISTRATION:
            return

        valid = [token for token in self._hsm.tokens() if token.service == service and self._seconds_left(token) >= 0]
        has_own = any(token.login == actor.login for token in valid)
        if has_own and service in ADMIN_SERVICES:
            self._context.record_finding("second-token", service.value)
            return

        # A token ends with its login.
        owners = {Actor(token.role, token.name) for token in valid}
        if has_own or any(map(self._context.session.is_logged_in_elsewhere, owners)):
            self._context.record_finding("tokens-side-by-side", service.value)

    def _make_room_for_token(self, transaction: Transaction, actor: Actor, service: Service, key: int) -> list[Token]:
        """Delete the expired tokens and the one that a new token replaces, and return the others."""
        remaining = []
        for token in self._hsm.tokens():
            is_replaced = token.belongs_to(actor) and token.service == service and token.key == key
            if is_replaced or self._seconds_left(token) < 0:
                transaction.delete(token)
            else:
                remaining.append(token)

        if len(remaining) >= MAX_TOKENS:
            raise HsmError(
                ReturnCode.DEVICE_MEMORY,
                f"The HSM has {MAX_TOKENS} tokens, the maximum: "
                "use them, or delete them with `quorum token-sign delete`.",
                finding="quota",
            )
        return remaining

    def tokens(self) -> list[TokenInfo]:
        """Return the caller's valid tokens of this login; an admin also gets those of other users."""
        with self._context.audit_refusals(Opcode.LIST_TOKENS):
            actor = self._context.actor()

        found = []
        for token in self._hsm.tokens():
            left = self._seconds_left(token)
            if left > 0 and _is_listed_for(token, actor):
                info = TokenInfo(
                    role=token.role,
                    name=token.name,
                    service=token.service,
                    key=token.key or None,
                    required=self._required_approvals(token),
                    approvals=0,
                    expires_in=left,
                )
                found.append(info)
        return found

    def token(self, service: Service, key: int | None = None) -> TokenInfo:
        """Return the caller's valid token for a service; ``key`` is as for :meth:`generate_token`.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if this login has none.
        """
        tokens = self.tokens()
        actor = self._context.actor()
        for token in tokens:
            if actor.is_user(token.role, token.name) and token.service == service and token.key == key:
                return token
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{actor.name!r} has no token for {service} that may still be used.",
            finding=NO_FINDING,
        )

    @operation(everywhere=True)
    def delete_tokens(self, everybodys: bool = False) -> int:
        """Delete the caller's tokens of all logins, or everybody's; return their number.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for ``everybodys``, unless the caller is an admin.
        """
        with self._context.audit(Opcode.DELETE_TOKEN) as entry:
            if everybodys:
                actor = self._context.require_admin("deletes the tokens of others")
            else:
                actor = self._context.actor()
            if actor.role is not Role.ADMIN:
                self._context.record_finding("user-deletes-tokens")

            with self._context.transaction(entry) as transaction:
                deleted = [token for token in self._hsm.tokens() if everybodys or token.belongs_to(actor)]
                for token in deleted:
                    transaction.delete(token)
            return len(deleted)

    def _seconds_left(self, token: Token) -> int:
        return self.timeouts().seconds_left(token.created, self._hsm.now_ms())

    def _required_approvals(self, token: Token) -> int:
        if token.service in KEY_SERVICES:
            obj = self._hsm.get(token.key)
            if obj is None:
                return 0
            return required_for(obj.quorum, token.service)
        return self.quorum_values().get(token.service, OFF)


def _is_listed_for(token: Token, actor: Actor) -> bool:
    if token.belongs_to(actor):
        return token.login == actor.login
    return actor.role is Role.ADMIN


def _require_values(values: QuorumValues, value: int, admins: int) -> None:
    """Refuse invalid quorum values; ``value`` is the one that was just set."""
    if value != OFF and not MIN_QUORUM <= value <= MAX_QUORUM:
        raise invalid_value(
            f"a quorum value is {MIN_QUORUM} to {MAX_QUORUM}, or {OFF} for no approvals, and not {value}"
        )
    if value > admins:
        raise invalid_value(f"there are {admins} admins, who cannot give {value} approvals; create more first")
    if values.quorum < max(values):
        raise invalid_value(
            f"the value of the service {Service.QUORUM} is {values.quorum}, and no other may be larger; set it first"
        )


def _require_role(actor: Actor, service: Service) -> None:
    if service is not Service.REGISTRATION and actor.role is not service.role:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"A token for {service} is made by a user with the role {service.role.value}; "
            f"{actor.name!r} is a {actor.role.value}.",
        )
