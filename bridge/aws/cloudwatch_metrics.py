"""The metrics of the HSMs, sampled once a minute and kept as long as CloudWatch keeps them.

CloudHSM user guide, "hsm-metrics-cw"; CloudWatch keeps points of one minute for 15 days.
"""

from __future__ import annotations

import json
import logging
import sqlite3
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.records import Place, Records, connect
from bridge.engine import HsmError
from bridge.engine.settings import HsmType
from bridge.server.home_lock import is_served
from bridge.server.metrics import FILE as COUNTERS
from bridge.server.metrics import Scalar, read, read_tally
from bridge.store.contents import Device, count_contents
from bridge.store.errors import translate_errors
from bridge.store.files import write_new

FILE = "metrics.db"

REQUESTS = "Requests"
"""What programs ask of a cluster; AWS has no such metric."""

MINUTE = 60
_KEPT = 15 * 24 * 60 * MINUTE
_MOST = 1_000_000
"""Samples in all; the oldest go first."""

_TABLE = """
CREATE TABLE IF NOT EXISTS samples (
  number INTEGER PRIMARY KEY, account TEXT NOT NULL, region TEXT NOT NULL, cluster TEXT NOT NULL, hsm TEXT NOT NULL,
  time INTEGER NOT NULL, content TEXT NOT NULL
)
"""
_INDEX = "CREATE INDEX IF NOT EXISTS by_hsm ON samples (account, region, cluster, hsm, time)"
_INSERT = "INSERT INTO samples (account, region, cluster, hsm, time, content) VALUES (?, ?, ?, ?, ?, ?)"
_FORGET = (
    "DELETE FROM samples WHERE number <= (SELECT max(number) FROM samples) - ?",
    "DELETE FROM samples WHERE number < (SELECT number FROM samples WHERE time >= ? ORDER BY number LIMIT 1)",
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
    """The metrics of an HSM in one minute, by CloudWatch's names.

    ``cluster`` and ``hsm`` are identifiers; ``hsm`` is empty for what the cluster says as a whole. ``time`` is the
    beginning of the minute, in seconds since 1970.
    """

    cluster: str
    hsm: str
    time: int
    values: Mapping[str, float]


class Samples:
    """The samples in a database; any thread may use it."""

    def __init__(self, file: Path) -> None:
        self._file, self._folder = file, file.parent
        self._lock = threading.Lock()
        with translate_errors(self._folder), self._replacing_damaged():
            self._open()

    def _open(self) -> None:
        if not self._file.exists():
            write_new(self._file, b"")
        self._database = connect(self._file, "PRAGMA journal_mode = WAL", "PRAGMA synchronous = OFF", _TABLE, _INDEX)

    @contextmanager
    def _replacing_damaged(self) -> Iterator[None]:
        """Begin anew if a power failure has damaged the database: the server matters more than old metrics."""
        try:
            yield
        except sqlite3.OperationalError:
            raise
        except sqlite3.DatabaseError:
            _log.warning("the metrics were damaged and begin anew")
            for each in self._folder.glob(f"{self._file.name}*"):
                each.unlink()
            self._open()

    def add(self, place: Place, samples: Sequence[Sample]) -> None:
        """Add what the HSMs of a place said, and forget what is too old."""
        rows = [(*place, *sample[:3], json.dumps(sample.values)) for sample in samples]
        with self._lock, translate_errors(self._folder), self._replacing_damaged():
            self._database.execute("BEGIN")
            self._database.executemany(_INSERT, rows)
            for statement, limit in zip(_FORGET, (_MOST, samples[0].time - _KEPT), strict=True):
                self._database.execute(statement, (limit,))
            self._database.execute("COMMIT")

    def between(self, place: Place, cluster: str, start: float, end: float, hsm: str = "") -> Iterator[Sample]:
        """Return the samples of a cluster from one time on and before another, of all HSMs or of one."""
        return self._asked(_BETWEEN, *place, cluster, start, end, hsm)

    def newest(self, place: Place, since: float) -> Iterator[Sample]:
        """Return the newest sample of each HSM that has one from a time on."""
        return self._asked(_NEWEST, *place, since)

    def _asked(self, statement: str, *values: str | float) -> Iterator[Sample]:
        with self._lock, translate_errors(self._folder):
            rows = self._database.execute(statement, values).fetchall()
        return (Sample(cluster, hsm, time, json.loads(content)) for cluster, hsm, time, content in rows)

    def close(self) -> None:
        """Close the database."""
        self._database.close()


def take(records: Records, homes: Homes, samples: Samples, answered: dict[Path, int], now: float) -> None:
    """Ask all HSMs, and keep what they say.

    The daemon of the default home serves the clusters in it. ``answered`` has the requests until the last time, by the
    homes of clusters; it is brought up to date.
    """
    minute = int(now // MINUTE * MINUTE)
    by_place: dict[Place, list[Sample]] = {}
    there = homes.all()
    for place, cluster, _ in records.scan(CLUSTER):
        if cluster not in there:
            continue
        served = homes.folder(cluster)
        try:
            said: dict[str, Mapping[str, float]] = {
                hsm.membership.identifier: _values(homes.home, served, hsm) for hsm in homes.devices(cluster)
            }
            said[""] = {REQUESTS: _new_requests(served, answered)}
        except HsmError as error:
            _log.warning("an HSM cannot be asked", extra={"cluster": cluster, "reason": error.message})
            continue
        found = [Sample(cluster, hsm, minute, values) for hsm, values in said.items()]
        by_place.setdefault(place, []).extend(found)
    for place, taken in by_place.items():
        samples.add(place, taken)


def _counts(home: Path) -> bool:
    """Tell whether a daemon counts in a home; one that starts has its lock a moment before its counters."""
    return is_served(home) and (home / COUNTERS).exists()


def _new_requests(home: Path, answered: dict[Path, int]) -> int:
    """Return how many requests the daemon of a home has answered since the last time; none at the first."""
    counts = read(home / COUNTERS).requests.values() if _counts(home) else ()
    total = sum(each.succeeded + each.failed for each in counts)
    before = answered.get(home, total)
    answered[home] = total
    # A new daemon begins at 0.
    return total - before if total >= before else total


def _values(home: Path, served: Path, hsm: Device) -> Mapping[str, float]:
    """Return what an HSM says now."""
    inside = count_contents(hsm.folder)
    daemons = [daemon for daemon in {home, served} if _counts(daemon)]
    tallies = [read_tally(daemon, served) for daemon in daemons]
    values = {
        "HsmUnhealthy": int(not hsm.membership.reachable),
        "HsmKeysSessionOccupied": sum(tally.keys.get(str(hsm.membership.number), 0) for tally in tallies),
        "HsmKeysTokenOccupied": inside.keys,
        "HsmSessionCount": sum(tally.sessions for tally in tallies),
        "HsmUsersAvailable": max(inside.max_users - inside.users, 0),
    }
    if hsm.settings.hsm_type is HsmType.HSM1_MEDIUM:
        counted = [read(daemon / COUNTERS).scalars for daemon in daemons]
        values |= {
            "HsmUsersMax": inside.max_users,
            "HsmSslCtxsOccupied": sum(scalars[Scalar.TLS_CONNECTIONS] for scalars in counted),
            "InterfaceEth2OctetsInput": sum(scalars[Scalar.BYTES_IN] for scalars in counted),
            "InterfaceEth2OctetsOutput": sum(scalars[Scalar.BYTES_OUT] for scalars in counted),
        }
    return values
