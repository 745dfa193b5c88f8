"""Sample the HSMs' metrics once a minute, and store them for 15 days as CloudWatch does ("hsm-metrics-cw")."""

from __future__ import annotations

import json
import logging
import sqlite3
import threading
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.core.records import Place, Records, connect
from bridge.aws.xks.server import is_proxy_running
from bridge.engine import HsmError
from bridge.engine.model.profiles import HsmType
from bridge.server.home_lock import is_served
from bridge.server.metrics import FILE as COUNTERS
from bridge.server.metrics import Scalar, read, read_totals
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.free_space import has_spare_room
from bridge.store.disk.private_files import write_new
from bridge.store.home.summary import Device, count_contents
from bridge.system.path_checks import exists

FILE = "metrics.db"
REQUESTS = "Requests"  # to a cluster; AWS has no such metric
MINUTE = 60
_RETENTION_SECONDS = 15 * 24 * 60 * MINUTE
_MAX_SAMPLES = 1_000_000  # the oldest are deleted first

_TABLE = """
CREATE TABLE IF NOT EXISTS samples (
  number INTEGER PRIMARY KEY, account TEXT NOT NULL, region TEXT NOT NULL, cluster TEXT NOT NULL, hsm TEXT NOT NULL,
  time INTEGER NOT NULL, content TEXT NOT NULL
)
"""
_INDEX = "CREATE INDEX IF NOT EXISTS by_hsm ON samples (account, region, cluster, hsm, time)"
_INSERT = "INSERT INTO samples (account, region, cluster, hsm, time, content) VALUES (?, ?, ?, ?, ?, ?)"
_DELETE_SURPLUS = "DELETE FROM samples WHERE number <= (SELECT max(number) FROM samples) - ?"
_DELETE_EXPIRED = (
    "DELETE FROM samples WHERE number < (SELECT number FROM samples WHERE time >= ? ORDER BY number LIMIT 1)"
)
_BETWEEN = """
SELECT cluster, hsm, time, content FROM samples
WHERE account = ? AND region = ? AND cluster = ? AND time >= ? AND time < ? AND ? IN ('', hsm) ORDER BY time
"""
_NEWEST = """
SELECT cluster, hsm, time, content FROM samples WHERE number IN
(SELECT max(number) FROM samples WHERE account = ? AND region = ? AND time >= ? GROUP BY cluster, hsm)
"""

_log = logging.getLogger(__name__)


class Sample(NamedTuple):
    """An HSM's metrics for the minute that starts at ``time``. ``hsm`` is empty for metrics of the cluster."""

    cluster: str
    hsm: str
    time: int
    values: Mapping[str, float]


class Samples:
    """The database of samples. Thread-safe; methods raise HsmError if the disk fails. Times are seconds since 1970."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._folder = file.parent
        self._lock = threading.Lock()
        with translate_errors(self._folder), self._reset_if_damaged():
            self._open()

    def _open(self) -> None:
        if not exists(self._file):
            write_new(self._file, b"")
        self._database = connect(self._file, "PRAGMA journal_mode = WAL", "PRAGMA synchronous = OFF", _TABLE, _INDEX)

    @contextmanager
    def _reset_if_damaged(self) -> Iterator[None]:
        """Start over if a power failure damaged the database: the server matters more than old metrics."""
        try:
            yield
        except sqlite3.OperationalError:
            raise
        except sqlite3.DatabaseError:
            _log.warning("the metrics database was damaged and has been reset")
            for each in self._folder.glob(f"{self._file.name}*"):
                each.unlink()
            self._open()

    def add(self, place: Place, samples: Sequence[Sample]) -> None:
        """Add at least one sample, and delete the expired ones. On a nearly full disk, nothing changes."""
        rows = [(*place, sample.cluster, sample.hsm, sample.time, json.dumps(sample.values)) for sample in samples]
        with self._lock, translate_errors(self._folder), self._reset_if_damaged():
            if not has_spare_room(self._folder):
                return

            self._database.execute("BEGIN")
            self._database.executemany(_INSERT, rows)
            self._database.execute(_DELETE_SURPLUS, (_MAX_SAMPLES,))
            self._database.execute(_DELETE_EXPIRED, (samples[0].time - _RETENTION_SECONDS,))
            self._database.execute("COMMIT")

    def between(self, place: Place, cluster: str, start: float, end: float, hsm: str = "") -> Iterator[Sample]:
        """Return a cluster's samples from ``start`` up to but excluding ``end``, of one HSM or of all."""
        return self._query(_BETWEEN, *place, cluster, start, end, hsm)

    def newest(self, place: Place, since: float) -> Iterator[Sample]:
        """Return the newest sample of each HSM that has one since a time."""
        return self._query(_NEWEST, *place, since)

    def _query(self, statement: str, *values: str | float) -> Iterator[Sample]:
        with self._lock, translate_errors(self._folder):
            rows = self._database.execute(statement, values).fetchall()
        return (Sample(cluster, hsm, time, json.loads(content)) for cluster, hsm, time, content in rows)

    def close(self) -> None:
        """Close the database."""
        self._database.close()


def take_samples(
    records: Records,
    homes: Homes,
    samples: Samples,
    request_totals: dict[Path, int],
    own_sessions: Counter[str],
    now: float,
) -> None:
    """Sample all HSMs.

    Args:
        request_totals: each home's last request count; it is updated.
        own_sessions: this server's sessions, by cluster ID.
    """
    minute = int(now // MINUTE * MINUTE)
    by_place: dict[Place, list[Sample]] = {}
    existing = homes.all()
    for place, cluster, _ in records.scan(CLUSTER):
        if cluster not in existing:
            continue

        cluster_home = homes.folder(cluster)
        try:
            direct_sessions = own_sessions[cluster]
            if is_proxy_running(cluster_home):
                direct_sessions += 1

            by_hsm: dict[str, Mapping[str, float]] = {
                hsm.membership.identifier: _hsm_metrics(homes.home, cluster_home, hsm, direct_sessions)
                for hsm in homes.devices(cluster)
            }
            by_hsm[""] = {REQUESTS: _new_requests(cluster_home, request_totals)}
        except HsmError as error:
            _log.warning("an HSM cannot be sampled", extra={"cluster": cluster, "reason": error.message})
            continue

        found = [Sample(cluster, hsm, minute, values) for hsm, values in by_hsm.items()]
        by_place.setdefault(place, []).extend(found)

    for place, taken in by_place.items():
        samples.add(place, taken)


def _has_counters(home: Path) -> bool:
    """Return whether a home's daemon has counters. A starting daemon takes its lock shortly before that."""
    return is_served(home) and exists(home / COUNTERS)


def _new_requests(home: Path, request_totals: dict[Path, int]) -> int:
    """Return the number of requests that a home's daemon answered since the last sample; 0 the first time."""
    total = 0
    if _has_counters(home):
        counts = read(home / COUNTERS).requests.values()
        total = sum(each.succeeded + each.failed for each in counts)

    before = request_totals.get(home, total)
    request_totals[home] = total
    # A restarted daemon counts from 0.
    if total >= before:
        return total - before
    return total


def _hsm_metrics(home: Path, cluster_home: Path, hsm: Device, direct_sessions: int) -> Mapping[str, float]:
    """Return an HSM's current metrics. ``direct_sessions`` counts the sessions that use no daemon."""
    usage = count_contents(hsm.folder)
    # The default home's daemon also serves the clusters inside it.
    daemons = [daemon for daemon in {home, cluster_home} if _has_counters(daemon)]
    totals = [read_totals(daemon, cluster_home) for daemon in daemons]

    values = {
        "HsmUnhealthy": int(not hsm.membership.reachable),
        "HsmKeysSessionOccupied": sum(each.keys.get(str(hsm.membership.number), 0) for each in totals),
        "HsmKeysTokenOccupied": usage.keys,
        "HsmSessionCount": direct_sessions + sum(each.sessions for each in totals),
        "HsmUsersAvailable": max(usage.max_users - usage.users, 0),
    }

    if hsm.settings.hsm_type is HsmType.HSM1_MEDIUM:
        counted = [read(daemon / COUNTERS).scalars for daemon in daemons]
        values |= {
            "HsmUsersMax": usage.max_users,
            "HsmSslCtxsOccupied": sum(scalars[Scalar.TLS_CONNECTIONS] for scalars in counted),
            "InterfaceEth2OctetsInput": sum(scalars[Scalar.BYTES_IN] for scalars in counted),
            "InterfaceEth2OctetsOutput": sum(scalars[Scalar.BYTES_OUT] for scalars in counted),
        }
    return values
