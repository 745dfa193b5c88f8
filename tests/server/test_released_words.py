"""The words by which released clients recognise an older daemon must not change."""

from contextlib import closing

import pytest

from bridge.contract.protocol_frames import VERSION
from bridge.contract.released_daemons import lacks_arguments, lacks_method
from bridge.engine import HsmError, ReturnCode
from bridge.server.endpoint import dial
from bridge.server.link import HELLO, Link
from support.server.daemon import Daemon
from support.waiting import PATIENCE


def refusal_of(daemon: Daemon, method: str, *arguments: object) -> HsmError:
    endpoint = f"unix:{daemon.socket}"
    connection = dial(endpoint, None, None, None, PATIENCE)
    with closing(Link(connection, endpoint, PATIENCE)) as link:
        link.call(HELLO, [VERSION], {})
        with pytest.raises(HsmError) as raised:
            link.call(method, *arguments)
    return raised.value


def test_unknown_method(shared):
    error = refusal_of(shared, "newerMethod")

    assert error.code is ReturnCode.ARGUMENTS_BAD
    assert error.message == "There is no method 'newerMethod'."
    assert lacks_method(error)
    assert not lacks_arguments(error)


def test_unknown_argument(shared):
    error = refusal_of(shared, "users", "a newer argument")

    assert error.code is ReturnCode.ARGUMENTS_BAD
    assert error.message.startswith("The arguments have another number ")
    assert lacks_arguments(error)
    assert not lacks_method(error)


def test_invalid_value_does_not_suggest_an_older_daemon(shared):
    error = refusal_of(shared, "tokenInfo", "no service", None)

    assert error.code is ReturnCode.ARGUMENTS_BAD
    assert not lacks_method(error)
    assert not lacks_arguments(error)
