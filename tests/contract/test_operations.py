"""A new method of a session needs only one more line to work through clusters and daemons."""

from __future__ import annotations  # the contract reads annotations as text

import inspect
from collections.abc import Iterable
from typing import Any

import msgpack
import pytest

from bridge.cluster.session import ClusterSession
from bridge.contract.operation_table import codec_of, operations_of
from bridge.contract.request_dispatch import RequestContext, execute, method_of
from bridge.engine import Attribute, HsmError, ReturnCode, Session
from bridge.engine.forwarding import ForwardingSession, forward
from bridge.engine.keys.attributes import Attributes
from bridge.engine.model.quorum import KeyQuorum
from bridge.engine.operations.marks import marks_of, operation
from bridge.server import client
from support.engine.samples import new_aes, refused


class Extended(Session):
    """A session with one more operation."""

    @operation(quick=True, later=1)
    def labels_like(self, templates: Iterable[Attributes], quorum: KeyQuorum | None = None) -> list[str]:
        """Return the labels of matching keys, and a text for the newer argument."""
        found = [self.attributes(handle)[Attribute.LABEL] for each in templates for handle in self.find(each)]
        return [str(label) for label in found] + ([] if quorum is None else [f"used by {quorum.use}"])


class FakeLink:
    """Executes requests as a daemon's connection does."""

    def __init__(self, session: Session) -> None:
        self.requests: list[tuple[object, ...]] = []
        self._context = RequestContext(
            session, "/hsm", methods={each.method: method_of(each) for each in operations_of(Extended)}
        )

    def call(self, method: str, *arguments: object) -> Any:
        self.requests.append((method, *arguments))
        received = msgpack.unpackb(msgpack.packb(arguments), use_list=False)
        response, failed = execute(1, method, self._context, received)
        _, code, result = msgpack.unpackb(response[4:], use_list=False)
        if failed:
            raise HsmError(ReturnCode(code), result)
        return result


def test_new_method_gets_its_codecs_from_its_signature(session, monkeypatch):
    session.__class__ = Extended
    new_aes(session, LABEL="one")
    new_aes(session, LABEL="two")
    link = FakeLink(session)
    monkeypatch.setattr(client, "_OPERATIONS", {each.name: each for each in operations_of(Extended)})
    labels_like = forward(Extended.labels_like)
    remote = client.RemoteSession(link)
    templates = [{Attribute.LABEL: "two"}, {Attribute.LABEL: "one"}]
    assert labels_like(remote, templates) == ["two", "one"]
    assert labels_like(remote, templates, quorum=KeyQuorum(manage=0, use=2)) == ["two", "one", "used by 2"]
    assert link.requests[0] == ("labelsLike", [{"LABEL": "two"}, {"LABEL": "one"}])
    with refused(ReturnCode.ARGUMENTS_BAD):
        labels_like(remote, [{Attribute.LABEL: "two"}], quorum=5)


def test_type_without_a_codec_fails_at_once():
    with pytest.raises(KeyError):
        codec_of("Path")


NEED_THE_CURRENT_CLUSTER = {
    *("generate_key", "import_key", "import_for_use", "wrap", "unwrap", "derive", "derive_value", "destroy"),
    "find",
}
"""Quick operations that change or count keys, so that the cluster must first look for new HSMs."""


def test_every_operation_is_forwarded_with_its_signature_and_docstring():
    for name, member in inspect.getmembers_static(Session):
        if not name.startswith("_"):
            assert name in vars(ForwardingSession), f"add `{name} = forward(Session.{name})` to engine/forwarding.py"
            own, original = (getattr(each, "fget", each) for each in (vars(ForwardingSession)[name], member))
            assert inspect.signature(own) == inspect.signature(original)
            assert own.__doc__ == original.__doc__
            assert own.__name__ == name
            if marks_of(member).quick and name not in NEED_THE_CURRENT_CLUSTER:
                assert name in vars(ClusterSession), f"add `{name} = _fast_path(Session.{name})` to cluster/session.py"
