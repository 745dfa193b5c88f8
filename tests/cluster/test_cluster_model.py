"""The model of one HSM also holds for a cluster whose HSMs are stopped, started, added and removed."""

import copy
import shutil
from pathlib import Path

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import invariant, rule

from bridge.cluster import Cluster, backups, hsm_lifecycle
from bridge.engine.limits import MAX_FAILED_LOGINS
from support.engine.state_machines import examples, run
from support.engine.users_model import UsersMachine

pytestmark = pytest.mark.programs

HSMS = 3
draw = st.integers(0, HSMS - 1)


class ClusterMachine(UsersMachine):
    """The users' commands, mixed with those of `hsmbridge cluster`."""

    def __init__(self, pristine: Path) -> None:
        super().__init__(pristine)
        self.add_hsms()

    def add_hsms(self) -> None:
        self.owner = self.open(self.folder / "home")
        while len(hsm_lifecycle.members(self.owner)) < HSMS:
            hsm_lifecycle.add(self.owner)
        self.stopped: dict[str, object] = {}

    def teardown(self) -> None:
        self.owner.close()
        super().teardown()

    def open(self, home: Path) -> Cluster:
        return Cluster(home)

    def unsynchronised_state(self) -> object:
        """Return the users and quorum values, whose changes a stopped HSM never gets."""
        return copy.deepcopy((self.users, self.values))

    @rule(draw=draw)
    def stop(self, draw: int) -> None:
        if len(self.stopped) < HSMS - 1:
            running = [each.membership.identifier for each in hsm_lifecycle.members(self.owner)]
            running = [name for name in running if name not in self.stopped]
            name = running[draw % len(running)]
            hsm_lifecycle.stop(self.owner, name)
            self.stopped[name] = self.unsynchronised_state()

    @rule()
    def repair(self) -> None:
        """Start a stopped HSM, or replace it if it missed a change of users or policies."""
        if self.stopped:
            name, state = self.stopped.popitem()
            if state == self.unsynchronised_state():
                hsm_lifecycle.start(self.owner, name)
            else:
                hsm_lifecycle.remove(self.owner, name)
                hsm_lifecycle.add(self.owner)

    @rule()
    def lose_the_region(self) -> None:
        """Continue with a clone from a backup, where no user is logged in."""
        home = self.folder / "home"
        clone = self.folder / "clone"
        backups.restore(backups.take(self.owner), clone, None, lambda *_: None)
        for cluster in (*self.hsms, self.owner):
            cluster.close()
        shutil.rmtree(home)
        clone.rename(home)
        self.add_hsms()
        for which in range(len(self.hsms)):
            self.restart(which)

    @invariant()
    def every_process_has_the_same_state(self) -> None:
        self.end_outdated_logins()
        super().every_process_has_the_same_state()

    def end_outdated_logins(self) -> None:
        """After a new password or a lock, a login holds only on the HSMs that admitted it, and those may be gone."""
        for number, seat in enumerate(self.seats):
            user = self.users.get(seat.account)
            if user and (user.salt != seat.salt or user.failures >= MAX_FAILED_LOGINS):
                self.log_out(number)


@examples(5)
def test_cluster_behaves_like_the_model(pristine_home, examples):
    run(lambda: ClusterMachine(pristine_home), examples)
