"""Heavy work waits for work of its own kind only."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.concurrency import processor_count, semaphore
from engine.keys import new_pair


def rsa(session: Session, bits: int) -> tuple[int, int]:
    return session.generate_key_pair(MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: bits}, {})


def test_other_pairs_do_not_wait_for_those_of_one_size(session: Session) -> None:
    with ThreadPoolExecutor(1) as pool:
        with ExitStack() as generating:
            for _ in range(processor_count()):
                generating.enter_context(semaphore("RSA keys of 2304 bits", processor_count()))
            waiting = pool.submit(rsa, session, 2304)
            assert new_pair(session)
            assert rsa(session, 2048)
            assert not waiting.done()
        assert waiting.result()
