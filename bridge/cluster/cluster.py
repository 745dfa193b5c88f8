"""A cluster: the HSMs of one home, used as one."""

from __future__ import annotations

from dataclasses import replace

from bridge.cluster.drill_faults import end_abandoned_drill
from bridge.cluster.hsm_group import HsmGroup
from bridge.cluster.session import ClusterSession
from bridge.engine import Session, SessionRules
from bridge.engine.state.session import SessionState
from bridge.store.disk.layout import home_strictness


class Cluster(HsmGroup):
    """The HSMs of one home, with sessions that work like those of one HSM."""

    def open_session(self, rules: SessionRules | None = None, state: SessionState | None = None) -> Session:
        """Open a session without a login; see :meth:`bridge.engine.Hsm.open_session`."""
        self.finish_copies(self.refreshed_hsms())
        end_abandoned_drill(self)

        rules = rules or SessionRules()
        if not rules.internal:
            rules = replace(rules, as_aws=rules.as_aws.or_stricter(home_strictness(self.home)))

        state = state or SessionState(self.presence)
        self.session_checkpoints.add(state)
        return ClusterSession(self, rules, state)
