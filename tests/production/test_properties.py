"""Random programs on an HSM in FIPS mode: what must not change their verdict."""

import os
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, KeyType, MechanismType, SessionRules
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.programs import Request
from bridge.engine.model.profiles import Mode
from bridge.production.collection import collect
from bridge.production.judge import judge
from support.engine.calls import SECRET, new_key
from support.engine.samples import new_aes
from support.tampering import new_home
from support.users import log_in

FIRST_SEED = int(os.environ.get("HSMBRIDGE_SEED", 0))
PROGRAMS = [30, pytest.param(1000, marks=pytest.mark.soak)]
THREADS = 3

JOBS = {
    "works": ["aes"],
    "falls back": ["des", "aes"],
    "falls back with a new key": ["des", "generate", "aes"],
    "keeps its key": ["search", *["aes"] * 12] * 3,
    "loses its message": ["des"],
    "comes back too late": ["des", "other", "aes"],
    "searches each time": ["search", "aes"] * 25,
}
FAULTY = {"loses its message": "fails", "comes back too late": "fails", "searches each time": "may-fail"}


@pytest.fixture(scope="module")
def verdict_of(tmp_path_factory):
    """Run steps of a thread, an action and a number, each in its thread, and return the verdict."""
    home = new_home(tmp_path_factory.mktemp("properties") / "home", mode=Mode.FIPS)
    with closing(Cluster(home)) as cluster, ExitStack() as stack:
        threads = [stack.enter_context(ThreadPoolExecutor(1)) for _ in range(THREADS)]
        session = log_in(cluster, "alice", SessionRules(program="one"))
        aes = new_aes(session)
        other = new_aes(session)
        des = new_key(session, KeyType.DES3, SECRET)
        actions = {
            "aes": lambda job: session.encrypt(aes, MechanismType.AES_ECB, job.to_bytes(16)),
            "des": lambda job: session.encrypt(des, MechanismType.DES3_ECB, job.to_bytes(16)),
            "other": lambda job: session.encrypt(other, MechanismType.AES_ECB, b"other data" + job.to_bytes(6)),
            "sign": lambda job: session.sign(other, MechanismType.AES_CMAC, job.to_bytes(16)),
            "generate": lambda _: session.destroy(new_aes(session)),
            "search": lambda job: session.note_request(Request.SEARCH, aes, job, place_in("here")),
        }

        def run(steps):
            collect(home, take=True)
            for thread, action, job in steps:
                with suppress(HsmError):
                    threads[thread].submit(actions[action], job).result()
            return judge(collect(home)).verdict

        yield run


def interleaved(jobs, dice):
    """Deal the jobs to the threads, and return their steps in a random order that each thread could take."""
    queues = [[] for _ in range(THREADS)]
    for number, name in enumerate(jobs, 1):
        queues[number % THREADS] += [(number % THREADS, action, number) for action in JOBS[name]]

    turns = [thread for thread, queue in enumerate(queues) for _ in queue]
    dice.shuffle(turns)
    return [queues[thread].pop(0) for thread in turns]


def random_jobs(dice):
    return dice.choices(list(JOBS), [1 if name in FAULTY else 6 for name in JOBS], k=6)


@pytest.mark.parametrize("programs", PROGRAMS)
def test_the_order_of_threads_changes_no_verdict(verdict_of, programs):
    for seed in range(FIRST_SEED, FIRST_SEED + programs):
        dice = random.Random(seed)
        jobs = random_jobs(dice)
        gravest = min(FAULTY.get(name, "passes") for name in jobs)  # their order is the alphabet's
        assert {verdict_of(interleaved(jobs, dice)) for _ in range(3)} == {gravest}, (seed, jobs)


@pytest.mark.parametrize("programs", PROGRAMS)
def test_unrelated_work_turns_no_failing_verdict_into_a_pass(verdict_of, programs):
    for seed in range(FIRST_SEED, FIRST_SEED + programs):
        dice = random.Random(seed)
        # No other job falls back, or work in the middle of that would be a second reason to fail.
        steps = interleaved([dice.choice(list(FAULTY)), "works", "keeps its key"], dice)
        for _ in range(dice.randrange(1, 200)):
            unrelated = (dice.randrange(THREADS), dice.choice(["other", "sign", "generate"]), 1)
            steps.insert(dice.randrange(len(steps) + 1), unrelated)
        assert verdict_of(steps) != "passes", seed
