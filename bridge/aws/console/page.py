"""The types of a console page, of its forms, and of a request for it."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from starlette.responses import Response

from bridge.aws.api import Api
from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.clusters import PORTS
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.console.one_time_links import PATH
from bridge.aws.console.responses import Fields
from bridge.aws.console.sessions import Login, LoginKey, Session
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import InvalidInput
from bridge.aws.core.records import Place
from bridge.aws.core.service import HEADERS, Call, Caller, Client
from bridge.aws.iam.authorization import authorize
from bridge.engine import SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.operations.doors import Door
from bridge.store.disk.layout import home_strictness

HOUR = 3600
DAY = 24 * 3600
SPANS: Mapping[str, int] = {"hour": HOUR, "day": DAY, "week": 7 * DAY, "two weeks": 14 * DAY}
"""The time ranges that pages offer, in seconds."""

_SECRET_FIELDS = frozenset({"password", "again", "signature"})


class PathResource(NamedTuple):
    """The cluster or backup that a page's path names."""

    kind: str
    identifier: str


class Visit(NamedTuple):
    """A logged-in user's request. ``region`` is the one in its address, and ``path_params`` are the others."""

    api: Api
    session: Session
    caller: Caller
    client: Client
    homes: Homes
    path_params: Mapping[str, str]
    query: Mapping[str, str]
    form: Fields
    region: str

    @property
    def root(self) -> str:
        """What links put in front of a page's path."""
        return f"{PATH}/{self.region}"

    def call(self, service: str, operation: str, **params: Any) -> Mapping[str, Any]:
        """Call an operation as an AWS client would, leaving out members that are None or an empty text.

        Raises:
            AwsError: the error that a client would get.
        """
        content = {name: value for name, value in params.items() if value not in (None, "")}
        return self.api.execute(service, self._new_call(operation, content))

    def look_up(self, service: str, operation: str, **params: Any) -> Mapping[str, Any]:
        """Read a detail that a page can do without; the result is empty if the call is denied or fails.

        Policies apply as in :meth:`call`. The user did not ask for this call, so it uses up no injected fault.
        """
        try:
            return self._replace(api=self.api.unobserved()).call(service, operation, **params)
        except AwsError:
            return {}

    def _new_call(self, operation: str, params: Mapping[str, Any]) -> Call:
        place = Place(self.caller.account, self.region)
        return Call(operation, params, self.caller, place, self.api.clock(), str(uuid.uuid4()), self.client)

    @property
    def cloudhsm(self) -> CloudHsm:
        """The service ``cloudhsmv2`` itself, which checks no policies."""
        service = self.api.services["cloudhsmv2"]
        assert isinstance(service, CloudHsm)  # noqa: S101 - for mypy
        return service

    @property
    def resource(self) -> PathResource:
        """The cluster or backup in the page's path: its first parameter."""
        kind, identifier = next(iter(self.path_params.items()))
        return PathResource(kind, identifier)

    def describe(self) -> Mapping[str, Any]:
        """Describe that resource, adding a cluster's published ``port``.

        Raises:
            AwsError: ``CloudHsmResourceNotFoundException`` if it is missing, or as :meth:`call`.
        """
        kind, name = self.resource
        members = f"{kind.capitalize()}s"
        found: Mapping[str, Any] = {}
        with suppress(InvalidInput):  # an invalid ID matches nothing
            found = self.call("cloudhsmv2", f"Describe{members}", Filters={f"{kind}Ids": [name]})

        if not found.get(members):
            raise AwsError("CloudHsmResourceNotFoundException", f"There is no {kind} {name} in {self.region}.", 404)
        return {**found[members][0], "port": found.get(HEADERS, {}).get(PORTS)}

    def connect(self, cluster: str) -> Login:
        """Open a session with a cluster, not yet logged in. The caller must close the result's ``cluster``.

        Raises:
            AwsError: as :meth:`login`.
            HsmError: if the cluster cannot be opened.
        """
        self.login(cluster)

        opened = self.homes.open(cluster)
        try:
            # A person is no program, and stays out of the report. The strict mode applies all the same.
            rules = SessionRules(door=Door.NETWORK, internal=True, as_aws=self.strictness(cluster))
            return Login(opened, opened.open_session(rules))
        except BaseException:
            opened.close()
            raise

    def login(self, cluster: str) -> Login | None:
        """Return the current or unfinished login to a cluster; None if there is none.

        Raises:
            AwsError: as :meth:`require_cluster`. The login has ended then.
        """
        try:
            self.require_cluster(cluster)
        except AwsError:
            self.log_out(cluster)
            raise
        return self.session.logins.get(LoginKey(self.region, cluster))

    def keep_login(self, cluster: str, login: Login) -> None:
        """Keep a login for later requests."""
        self.session.logins[LoginKey(self.region, cluster)] = login

    def log_out(self, cluster: str) -> None:
        """End the login to a cluster, if there is one."""
        self.session.log_out(LoginKey(self.region, cluster))

    def require_cluster(self, cluster: str) -> None:
        """Check that the user has ``cloudhsm:Connect`` on a cluster.

        Raises:
            AwsError: ``AccessDeniedException`` if not.
        """
        self.api.authorize_action("cloudhsmv2", self._new_call("Connect", {"ClusterId": cluster}))

    def require_all_clusters(self) -> None:
        """Check that the user has ``cloudhsm:Connect`` on ``*``, and that no policy excepts a cluster.

        Raises:
            AwsError: ``AccessDeniedException`` if not.
        """
        self.api.authorize_action("cloudhsmv2", self._new_call("Connect", {}))
        self.require_action("Connect", None)

    def require_action(self, action: str, cluster: str | None) -> None:
        """Check an action of CloudHSM without logging it: on a cluster, or for None on ``*`` and on every cluster.

        Raises:
            AwsError: ``AccessDeniedException`` if policies deny it.
        """
        if cluster is not None:
            authorize(self.cloudhsm, self._new_call(action, {"ClusterId": cluster}))
            return

        call = self._new_call(action, {})
        authorize(self.cloudhsm, call)
        for place, each, _ in self.cloudhsm.records.scan(CLUSTER):
            authorize(self.cloudhsm, call._replace(params={"ClusterId": each}, place=place))

    def strictness(self, cluster: str | None = None) -> Strictness:
        """Return the strict mode of a cluster, or else of the API."""
        if cluster is None:
            return self.api.findings.strictness()
        return home_strictness(self.homes.folder(cluster))

    def span(self) -> str:
        """Return the name of the selected time range; by default an hour."""
        name = self.query.get("last", "")
        return name if name in SPANS else "hour"

    def field(self, name: str) -> str:
        """Return a form field without surrounding white space."""
        return self.form.get(name, [""])[0].strip()

    def typed(self, do: str) -> Mapping[str, str]:
        """Return the input of a form that has just been refused, without its secrets; empty for any other form."""
        if self.field("do") != do:
            return {}
        return {name: values[0] for name, values in self.form.items() if name not in _SECRET_FIELDS}

    def secret(self, name: str) -> bytes:
        """Return a password exactly as it was typed."""
        return self.form.get(name, [""])[0].encode()


class Done(NamedTuple):
    """A form's result: a notice, and the next page's path in the region (empty for the same page)."""

    notice: str
    path: str = ""


Form = Callable[[Visit], Done]


def operation_form(service: str, operation: str, notice: str, path: str = "", **sources: str) -> Form:
    """Return a form that calls one operation.

    Args:
        notice: the text after a success. ``{name}`` stands for a value of the input or output.
        path: the next page; empty for the same one.
        sources: for each input member, the name of a path parameter or else of a form field.
    """

    def submit(visit: Visit) -> Done:
        values = {name: visit.path_params.get(name) or visit.field(name) for name in sources.values()}
        params = {member: values[name] for member, name in sources.items()}
        output = visit.call(service, operation, **params)
        return Done(notice.format_map({**output, **values}), path)

    return submit


cloudhsm_form = partial(operation_form, "cloudhsmv2")
kms_form = partial(operation_form, "kms")


def _tag(visit: Visit) -> Done:
    tag = {"Key": visit.field("key"), "Value": visit.field("value")}
    visit.call("cloudhsmv2", "TagResource", ResourceId=visit.resource.identifier, TagList=[tag])
    return Done(f"The tag {tag['Key']} is now {tag['Value'] or 'empty'}.")


def _untag(visit: Visit) -> Done:
    # Not field(): a trailing space is part of the key.
    key = visit.form.get("key", [""])[0]
    visit.call("cloudhsmv2", "UntagResource", ResourceId=visit.resource.identifier, TagKeyList=[key])
    return Done(f"The tag {key} is removed.")


TAG_FORMS: Mapping[str, Form] = {"tag": _tag, "untag": _untag}


class Page(NamedTuple):
    """A page.

    Attributes:
        show: returns the template's variables, or a download. If only a part fails, ``failure`` has its error.
        forms: by the field ``do``.
    """

    path: str
    template: str
    show: Callable[[Visit], Mapping[str, Any] | Response]
    forms: Mapping[str, Form] = {}
