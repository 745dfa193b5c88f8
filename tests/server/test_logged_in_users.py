"""A login in the daemon protects its user from changes by other processes, for as long as its session lasts."""

from pathlib import Path

import pytest
from conftest import PASSWORDS
from engine.keys import expect_code

from bridge.engine import HsmError, ReturnCode, Role
from server.daemon import admin_session, open_files, running, short_home, until


def is_logged_in(home: Path) -> bool:
    """Return whether a login keeps the admin, in this process, from changing alice's password."""
    with admin_session(home) as admin:
        try:
            admin.change_password(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        except HsmError as error:
            expect_code(error, ReturnCode.USER_ALREADY_LOGGED_IN)
            return True
    return False


@pytest.mark.parametrize("end", ["logout", "close", "disconnect", "kill"])
def test_the_last_login_of_a_user_ends(daemon, end):
    with daemon.alice() as first, daemon.alice() as last:
        locks = [[name for name in open_files(pid) if name.endswith("crypto-user.alice")] for pid in daemon.pids()]
        assert list(map(len, locks)) == [0, 1], "the serving process has one lock for all logins of a user"
        first.call("logout")
        assert is_logged_in(daemon.home)
        {"disconnect": last.close, "kill": daemon.kill_server}.get(end, lambda: last.call(end))()
        until(lambda: not is_logged_in(daemon.home), "the login ends")


def test_each_cluster_has_its_own_logins(pristine_home):
    with (
        short_home(pristine_home) as other,
        running(pristine_home, HSMBRIDGE_CLUSTERS=f"cluster-2={other}") as daemon,
        daemon.alice(cluster="cluster-2"),
    ):
        assert (is_logged_in(daemon.home), is_logged_in(other)) == (False, True)
