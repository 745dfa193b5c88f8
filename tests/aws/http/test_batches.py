"""The hand-over of calls from the event loop to threads."""

import asyncio
import threading
from functools import partial

import pytest

from bridge.aws.http.batches import Batches
from support.waiting import PATIENCE


@pytest.fixture
def no_time_limit(monkeypatch):
    monkeypatch.setattr("bridge.aws.http.batches._BATCH_SECONDS", None)


def run_together(*calls) -> list:
    """Return the result or the exception of each call."""

    async def gather() -> list:
        return await asyncio.gather(*map(Batches().run, calls), return_exceptions=True)

    return asyncio.run(gather())


@pytest.mark.usefixtures("no_time_limit")
def test_calls_that_arrive_together_share_one_other_thread():
    (thread,) = set(run_together(*[threading.get_ident] * 8))
    assert thread != threading.get_ident()


@pytest.mark.usefixtures("no_time_limit")
def test_an_exception_reaches_only_its_caller():
    before, failure, after = run_together(*(partial(int, text) for text in ("1", "two", "3")))
    assert (before, after) == (1, 3)
    assert isinstance(failure, ValueError)


def test_slow_calls_run_side_by_side_and_once_each():
    barrier = threading.Barrier(5, timeout=PATIENCE)
    begun = []

    def meet(number: int) -> int:
        begun.append(number)
        barrier.wait()
        return number

    assert run_together(*(partial(meet, number) for number in range(5))) == [0, 1, 2, 3, 4]
    assert sorted(begun) == [0, 1, 2, 3, 4]


def test_a_slow_call_holds_back_no_result_of_its_batch():
    async def check() -> None:
        batches = Batches()
        others_done = threading.Event()
        before = asyncio.create_task(batches.run(lambda: "before"))
        slow = asyncio.create_task(batches.run(partial(others_done.wait, PATIENCE)))
        after = asyncio.create_task(batches.run(lambda: "after"))

        assert await before == "before"
        assert await after == "after"
        others_done.set()
        assert await slow

    asyncio.run(check())


@pytest.mark.usefixtures("no_time_limit")
def test_a_call_that_arrives_during_a_batch_runs_next():
    async def check() -> None:
        batches = Batches()
        loop = asyncio.get_running_loop()
        second = await batches.run(lambda: asyncio.run_coroutine_threadsafe(batches.run(lambda: "second"), loop))
        assert await asyncio.wait_for(asyncio.wrap_future(second), PATIENCE) == "second"

    asyncio.run(check())
