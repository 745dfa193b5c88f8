"""A table of numbers, and the connections that a database opens."""

import sqlite3
from contextlib import suppress
from pathlib import Path

from bridge.store.disk.sqlite import connect

COUNT = "SELECT count(*) FROM numbers"
INSERT = "INSERT INTO numbers VALUES (?)"


class Connections:
    """Opens connections, and remembers them."""

    def __init__(self) -> None:
        self.opened: list[sqlite3.Connection] = []

    def __call__(self, path: Path) -> sqlite3.Connection:
        self.opened.append(connect(path))
        return self.opened[-1]

    def still_open(self) -> list[sqlite3.Connection]:
        return [connection for connection in self.opened if is_open(connection)]


def is_open(connection: sqlite3.Connection) -> bool:
    with suppress(sqlite3.ProgrammingError):
        return connection.in_transaction is not None
    return False
