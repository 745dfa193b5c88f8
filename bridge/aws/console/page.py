"""A page of the console, and a browser's request for it."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from starlette.responses import Response

from bridge.aws.api import Api
from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.clusters import PORTS
from bridge.aws.console.responses import Fields
from bridge.aws.console.sessions import Login, Session
from bridge.aws.errors import AwsError
from bridge.aws.records import Place
from bridge.aws.service_interface import HEADERS, Call, Caller, Client
from bridge.aws.service_models import InvalidInput
from bridge.engine import SessionRules
from bridge.engine.door_permissions import Door

HOUR, DAY = 3600, 24 * 3600

SPANS: Mapping[str, int] = {"hour": HOUR, "day": DAY, "week": 7 * DAY, "two weeks": 14 * DAY}
"""The times back to which pages look, in seconds by their names."""


class Visit(NamedTuple):
    """A request of somebody who is logged in, with the region that the browser had chosen when it asked.

    ``names`` are what the page's address has for the names in its path, and ``query`` follows the question mark.
    ``typed`` has the fields of a form.
    """

    api: Api
    session: Session
    caller: Caller
    client: Client
    homes: Homes
    names: Mapping[str, str]
    query: Mapping[str, str]
    typed: Fields
    region: str

    def ask(self, service: str, operation: str, **given: Any) -> Mapping[str, Any]:
        """Call an operation as AWS's clients do; members that are None or empty texts are left out."""
        content = {name: value for name, value in given.items() if value not in (None, "")}
        return self.api.carry_out(service, self._call(operation, content))

    def _call(self, operation: str, given: Mapping[str, Any]) -> Call:
        place = Place(self.caller.account, self.region)
        return Call(operation, given, self.caller, place, self.api.clock(), str(uuid.uuid4()), self.client)

    @property
    def resource(self) -> tuple[str, str]:
        """The kind and the identifier of the cluster or the backup that the page is about, first in its address."""
        return next(iter(self.names.items()))

    def described(self) -> Mapping[str, Any]:
        """Return what the service says of it, and the ``port`` of a cluster that other machines reach.

        Raises ``CloudHsmResourceNotFoundException``, or as the service does.
        """
        kind, name = self.resource
        members = f"{kind.capitalize()}s"
        found: Mapping[str, Any] = {}
        with suppress(InvalidInput):  # nothing has such a name
            found = self.ask("cloudhsmv2", f"Describe{members}", Filters={f"{kind}Ids": [name]})
        if not found.get(members):
            message = f"There is no {kind} {name} in {self.region}."
            raise AwsError("CloudHsmResourceNotFoundException", message, 404)
        return {**found[members][0], "port": found.get(HEADERS, {}).get(PORTS)}

    def connect(self, cluster: str) -> Login:
        """Return a new session with a cluster, in which nobody is logged in, for a user who may connect."""
        self.login(cluster)
        opened = self.homes.open(cluster)
        try:
            return Login(opened, opened.open_session(SessionRules(door=Door.NETWORK)))
        except BaseException:
            opened.close()
            raise

    def login(self, cluster: str) -> Login | None:
        """Return the login to a cluster, or what was begun of one; None for nothing.

        If the user's policies do not allow ``cloudhsm:Connect``, this ends the login and raises AwsError.
        """
        try:
            self.api.permit("cloudhsmv2", self._call("Connect", {"ClusterId": cluster}))
        except AwsError:
            self.session.log_out(cluster)
            raise
        return self.session.logins.get(cluster)

    def span(self) -> str:
        """Return the name of the time that somebody chose; an hour if none."""
        chosen = self.query.get("last", "")
        return chosen if chosen in SPANS else "hour"

    def field(self, name: str) -> str:
        """Return what was typed into a field of a form."""
        return self.typed.get(name, [""])[0].strip()

    def secret(self, name: str) -> bytes:
        """Return a password as it was typed."""
        return self.typed.get(name, [""])[0].encode()


class Done(NamedTuple):
    """The result of a form: a notice, and the next page's path below the console's; empty for the same page."""

    notice: str
    path: str = ""


Form = Callable[[Visit], Done]
"""Does what somebody asks for with a form."""


def asking(service: str, operation: str, notice: str, path: str = "", **given: str) -> Form:
    """Return a form that asks a service for one operation.

    ``given`` maps each member of the input to a name in the page's address, or else to a field of the form. ``notice``
    says that it is done; ``{name}`` in it stands for a value of the input or the output.
    """

    def ask(visit: Visit) -> Done:
        texts = {name: visit.names.get(name) or visit.field(name) for name in given.values()}
        answer = visit.ask(service, operation, **{member: texts[name] for member, name in given.items()})
        return Done(notice.format_map({**answer, **texts}), path)

    return ask


def _tag(visit: Visit) -> Done:
    tag = {"Key": visit.field("key"), "Value": visit.field("value")}
    visit.ask("cloudhsmv2", "TagResource", ResourceId=visit.resource[1], TagList=[tag])
    return Done(f"The tag {tag['Key']} is {tag['Value'] or 'empty'}.")


def _untag(visit: Visit) -> Done:
    # As it was sent: the space at the end of a key is part of it.
    key = visit.typed.get("key", [""])[0]
    visit.ask("cloudhsmv2", "UntagResource", ResourceId=visit.resource[1], TagKeyList=[key])
    return Done(f"The tag {key} is removed.")


TAG_FORMS: Mapping[str, Form] = {"tag": _tag, "untag": _untag}


class Page(NamedTuple):
    """A page, with its template's file and its path below the console's, as starlette writes routes.

    ``show`` returns what the template needs, or a file for the browser to save. ``forms`` says what each form on it
    does, by the value of its field ``do``.
    """

    path: str
    template: str
    show: Callable[[Visit], Mapping[str, Any] | Response]
    forms: Mapping[str, Form] = {}
