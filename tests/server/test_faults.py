"""Injected faults in a running daemon."""

from contextlib import closing

from bridge.cluster import Cluster
from bridge.cluster.fault_settings import Order, order
from bridge.engine import MechanismType, ReturnCode
from support.engine.samples import refused
from support.server.daemon import Daemon
from support.users import PASSWORDS

CKU_USER = 1


def inject(daemon: Daemon, **faults: object) -> None:
    """Set faults as `hsmbridge fault` does; without any, clear them."""
    with closing(Cluster(daemon.home)) as cluster:
        order(cluster, **Order(**faults))


def test_the_daemon_retries_for_c_programs_only(shared):
    """The provider retries throttled operations itself."""
    with shared.alice() as java, shared.peer(interface="pkcs11") as program:
        program.call("login", 1, CKU_USER, b"alice:" + PASSWORDS["alice"])
        inject(shared, busy=True, times=4)
        with refused(ReturnCode.DEVICE_BUSY):
            java.call("random", 1)
        assert program.call("random", 1, 1)
        inject(shared, busy=True)
        with refused(ReturnCode.DEVICE_BUSY):
            program.call("random", 1, 1)
        inject(shared)


def test_beginning_an_operation_does_not_use_up_a_fault(shared):
    with shared.alice() as java, shared.peer(interface="pkcs11") as program:
        key = java.call("generateKey", MechanismType.AES_KEY_GEN, {"VALUE_LEN": 16, "TOKEN": True})
        program.call("login", 1, CKU_USER, b"alice:" + PASSWORDS["alice"])
        inject(shared, fail="all", times=1)
        program.call("begin", 1, "sign", (MechanismType.AES_CMAC, None), key)
        with refused(ReturnCode.DEVICE_ERROR, "The operation sign failed"):
            program.call("whole", 1, "sign", b"data", 16)
        inject(shared)


def test_long_requests_are_refused_like_short_ones(shared):
    """They need a login, which the daemon checks without asking the HSM."""
    with shared.alice() as peer:
        inject(shared, unreachable=True)
        for length in (100, 20_000):
            with refused(ReturnCode.DEVICE_REMOVED):
                peer.call("sign", 1, MechanismType.AES_CMAC, None, bytes(length))
        inject(shared)
        assert peer.call("random", 1)
