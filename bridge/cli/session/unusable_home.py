"""Refuse a home that this user cannot enter, read or write, wherever a command runs into that."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def refusing_unusable_home() -> Iterator[None]:
    """Turn the block's errors about a file of a home into a refusal; any other error is a bug, and passes.

    Raises:
        HsmError: as :func:`bridge.store.disk.errors.translate_errors`.
    """
    try:
        yield
    except OSError as error:
        home = _home_around(error.filename)
        if home is None:
            raise

        from bridge.store.disk.errors import translate_errors  # loads the engine, which the help does not need

        with translate_errors(home):
            raise


def _home_around(filename: object) -> Path | None:
    """Return the default home, or one of ``$HSMBRIDGE_CLUSTERS``, if the file is in it or on the way to it."""
    if not isinstance(filename, (str, Path)):
        return None

    from bridge.cluster.cluster_lookup import clusters_from_environment
    from bridge.locate.default_hsm import default_home

    file = Path(os.path.realpath(filename))
    named = clusters_from_environment() or {}
    for home in (*named.values(), default_home()):
        real = Path(os.path.realpath(home))
        if file.is_relative_to(real) or real.is_relative_to(file):
            return home
    return None
