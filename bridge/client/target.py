"""A cluster as a component's file names it, and sessions with it."""

from __future__ import annotations

import ssl
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import override

from bridge.client.route import Route
from bridge.client.tree import Component
from bridge.engine.errors import HsmError
from bridge.engine.findings.places import NOWHERE, Place
from bridge.locate.operating_system import system_name
from bridge.server.client import TIMEOUT, RemoteSession, open_session
from bridge.server.endpoint import contexts_of
from bridge.server.link import Link


@dataclass(frozen=True)
class Target(Route):
    """The route of a tree's component to a cluster, and the rules of its sessions.

    Attributes:
        identifier: its name in the configuration file. No daemon gets it: only the addresses decide.
        min_hsms: see :class:`bridge.engine.SessionRules`.
        switches: the fields of :class:`bridge.engine.model.settings.ClientSwitches` that are on.
    """

    ca: Path
    component: Component
    identifier: str | None
    min_hsms: int | None
    switches: tuple[str, ...]

    def connect(self, place: Place = NOWHERE) -> RemoteSession:
        """Open a session without a login, whose findings have this place.

        Raises:
            HsmError: ``DEVICE_REMOVED`` like :meth:`dial`, or if the server is silent or refuses the client's
                certificate; or the daemon's own refusal.
        """
        connection, server = self.dial()
        link = Link(connection, str(server), TIMEOUT)
        rules: dict[str, bool | str] = {"component": self.component.name, **dict.fromkeys(self.switches, True)}

        try:
            return open_session(
                link, min_hsms=self.min_hsms, rules=rules, system=system_name(), failures="client", place=place
            )
        except HsmError as error:
            if isinstance(error.__context__, OSError):
                raise self.hello_error(server, error.__context__) from None
            raise

    @override
    def _contexts(self) -> Sequence[ssl.SSLContext]:
        return contexts_of(self.ca, self.certificate, self.key)

    @override
    def _config_advice(self, error: str) -> str:
        return self.component.config_advice(error, self.file)

    @override
    def _ca_advice(self, error: str) -> str:
        return self.component.advice(error, self.ca)
