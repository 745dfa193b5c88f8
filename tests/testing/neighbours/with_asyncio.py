import asyncio

import application
import pytest


@pytest.mark.asyncio
async def test_in_a_loop(cloudhsm, cloudhsm_provider):
    application.check(cloudhsm)
    await asyncio.gather(*(asyncio.to_thread(application.sign_in_java) for _ in range(4)))
    assert cloudhsm.operations("tokens") == {"sign": 4}
