"""Run the event loop's blocking calls in threads, several for each hand-over.

Python runs one thread at a time, and may switch at each system call. So short calls end sooner if one thread runs them
in sequence, and the event loop sends their responses afterwards.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NamedTuple

from starlette.concurrency import run_in_threadpool

_BATCH_SECONDS = 0.025
"""If a batch takes longer, each call that still waits gets a thread of its own."""


class _Job(NamedTuple):
    """A call in a batch. ``released`` is set when its caller no longer waits for the batch."""

    call: Callable[[], Any]
    outcome: Future[Any]
    released: asyncio.Event


class Batches:
    """Collects the calls that arrive while a batch runs, as the next batch. Only the event loop may use it."""

    def __init__(self) -> None:
        self._waiting: list[_Job] = []
        self._dispatcher: asyncio.Task[None] | None = None

    async def run[T](self, call: Callable[[], T]) -> T:
        """Run a call once, in another thread. Return its result, or raise its exception."""
        outcome: Future[T] = Future()
        released = asyncio.Event()
        self._waiting.append(_Job(call, outcome, released))
        if self._dispatcher is None or self._dispatcher.done():
            self._dispatcher = asyncio.create_task(self._dispatch())

        await released.wait()
        if outcome.done():
            return outcome.result()
        if outcome.cancel():  # succeeds only if the call has not begun
            return await run_in_threadpool(call)
        return await asyncio.wrap_future(outcome)

    async def _dispatch(self) -> None:
        while batch := self._take_waiting():
            work = asyncio.create_task(run_in_threadpool(_run_in_sequence, batch))
            await asyncio.wait([work], timeout=_BATCH_SECONDS)

            delayed = [] if work.done() else self._take_waiting()
            for job in batch + delayed:
                job.released.set()

    def _take_waiting(self) -> list[_Job]:
        jobs = self._waiting
        self._waiting = []
        return jobs


def _run_in_sequence(batch: list[_Job]) -> None:
    for job in batch:
        if job.outcome.set_running_or_notify_cancel():
            try:
                job.outcome.set_result(job.call())
            except BaseException as error:
                job.outcome.set_exception(error)
