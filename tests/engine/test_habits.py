"""The rules that tell a habit from a program's start-up, and the size of their state."""

import sys
import tracemalloc
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import Attribute, MechanismType, SessionRules
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.habits import FEW, Repeats
from bridge.engine.findings.observations import NO_COUNTS, Observation, PendingCounts
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.programs import Request
from bridge.production.collection import collect
from bridge.production.judge import CACHED_KEYS, REPEATS, SESSION_KEYS, judge
from bridge.store.home.stored_counts import read_uses
from support.engine.samples import ZERO_PAD, new_aes
from support.users import log_in

PATH = 7
SEARCHES = "search-for-each-operation"
PILE = "session-keys-never-destroyed"


@pytest.fixture
def cluster(home):
    with closing(Cluster(home)) as opened:
        yield opened


def client(cluster, program="one"):
    return log_in(cluster, "alice", SessionRules(program=program))


def habits(cluster):
    return {each["row"] for each in judge(collect(cluster.home)).findings}


def is_habit(requests, operations=1):
    """Return whether pairs of a subject and a path are repeated, if each is followed by some operations."""
    observations = PendingCounts()
    repeats = Repeats(observations)
    for number, (subject, path) in enumerate(requests):
        repeats.requested(SEARCHES, subject, path, place_in("here"), number * operations)
        for _ in range(operations):
            repeats.used(subject)
    return judge(dict(observations.drain())).verdict == "may-fail"


def test_a_request_becomes_a_habit_with_its_twentieth_repeat():
    assert not is_habit([(1, PATH)] * REPEATS)
    assert is_habit([(1, PATH)] * (REPEATS + 1))


def test_a_server_with_many_keys_has_the_habit_too():
    assert is_habit([(key, PATH) for key in range(100)] * 2)


def test_each_key_and_each_path_may_ask_once():
    assert not is_habit((key, PATH) for key in range(1000))
    assert not is_habit((1, path) for path in range(1000))


def test_requests_without_an_operation_between_them_are_no_habit():
    assert not is_habit([(1, PATH)] * 100, operations=0)


@pytest.mark.programs
def test_memory_stops_growing():
    repeats = Repeats(NO_COUNTS)

    def ask(numbers):
        for number in numbers:
            repeats.requested(SEARCHES, number // 2, number // 2, "here", number)
        return tracemalloc.get_traced_memory()[0]

    tracemalloc.start()
    try:
        full = ask(range(30_000))
        later = ask(range(30_000, 120_000))
    finally:
        tracemalloc.stop()
    assert later < 1.2 * full


def search_and_use(session, key):
    session.note_request(Request.SEARCH, key, PATH, place_in("here"))
    session.encrypt(key, MechanismType.AES_ECB, bytes(16))


@pytest.mark.parametrize(
    ("own", "other", "expected"),
    [(FEW, 0, True), (FEW + 1, 0, False), (1, 30, True), (0, 1, True), (0, 30, False)],
)
def test_a_search_is_a_habit_if_it_serves_few_operations_with_its_key(cluster, own, other, expected):
    session = client(cluster)
    keys = [new_aes(session)] * own + [new_aes(session)] * other
    found = keys[0] if own else new_aes(session)
    for _ in range(2 * REPEATS):
        session.note_request(Request.SEARCH, found, PATH, place_in("here"))
        for key in keys:
            session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert (SEARCHES in habits(cluster)) is expected


def test_many_threads_that_each_keep_their_key_have_no_habit(cluster):
    session = client(cluster)
    key = new_aes(session)
    with ExitStack() as stack:
        threads = [stack.enter_context(ThreadPoolExecutor(1)) for _ in range(32)]
        for thread in threads:
            thread.submit(search_and_use, session, key).result()
        assert SEARCHES in habits(cluster)
        for thread in threads * FEW:
            thread.submit(session.encrypt, key, MechanismType.AES_ECB, bytes(16)).result()
    assert SEARCHES not in habits(cluster)


def test_a_batch_with_the_same_key_does_not_excuse_earlier_searches(cluster):
    session = client(cluster)
    key = new_aes(session)
    for _ in range(REPEATS + 1):
        search_and_use(session, key)
    for _ in range(1000):
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert SEARCHES in habits(cluster)


@pytest.mark.parametrize("used", [1, 30])
def test_a_periodic_refresh_of_many_keys_is_no_habit(cluster, used):
    session = client(cluster)
    keys = [new_aes(session) for _ in range(30)]
    for _ in range(2 * REPEATS):
        for key in keys:
            session.note_request(Request.SEARCH, key, PATH, place_in("here"))
        for number in range(60):
            session.encrypt(keys[number % used], MechanismType.AES_ECB, bytes(16))
    assert SEARCHES not in habits(cluster)


@pytest.mark.parametrize(
    ("searches", "operations", "is_habit"), [(1, 1, True), (2, 2, True), (1, 3, False), (2, 1, False)]
)
def test_a_search_in_another_thread_is_a_habit_unless_it_is_a_refresh(cluster, searches, operations, is_habit):
    session = client(cluster)
    key = new_aes(session)
    with ThreadPoolExecutor(1) as timer:
        for _ in range(2 * REPEATS):
            for _ in range(searches):
                timer.submit(session.note_request, Request.SEARCH, key, PATH, place_in("here")).result()
            for _ in range(operations):
                session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert (SEARCHES in habits(cluster)) is is_habit


def test_the_sessions_of_one_program_share_its_habits(cluster):
    key = new_aes(client(cluster), TOKEN=True)
    sessions = [client(cluster), client(cluster)]
    for _ in range(REPEATS // 2 + 1):
        for session in sessions:
            search_and_use(session, key)
    assert SEARCHES in habits(cluster)


def test_short_programs_that_each_search_once_have_no_habit(cluster):
    key = new_aes(client(cluster), TOKEN=True)
    for number in range(2 * REPEATS):
        search_and_use(client(cluster, str(number)), key)
    uses = read_uses(cluster.home)
    assert SEARCHES not in habits(cluster)
    assert uses[Observation("find")] == 2 * REPEATS


def test_only_the_searches_of_the_program_are_counted(cluster):
    session = client(cluster)
    session.find({})
    assert Observation("find") not in read_uses(cluster.home)
    session.note_request(Request.SEARCH, 0, 0, NOWHERE)
    client(cluster, None).find({})
    assert read_uses(cluster.home)[Observation("find")] == 2


def test_a_request_without_a_login_is_ignored(cluster):
    cluster.open_session(SessionRules(program="one")).note_request(Request.SEARCH, 1, PATH, place_in("here"))
    assert not read_uses(cluster.home)


def pile(session, count, **attributes):
    keys = [new_aes(session, **attributes) for _ in range(count)]
    for key in keys:
        session.note_request(Request.SESSION_KEY, key, PATH, place_in("here"))
    return keys


def test_a_pile_of_session_keys_is_named_until_the_program_clears_it(cluster):
    session = client(cluster)
    pile(session, SESSION_KEYS - 1)
    assert PILE not in habits(cluster)
    (last,) = pile(session, 1)
    assert PILE in habits(cluster)
    session.set_attributes(last, {Attribute.TOKEN: True})
    assert PILE not in habits(cluster)


def test_a_pile_stays_named_if_only_the_end_of_its_session_clears_it(cluster):
    session = client(cluster)
    for key in pile(session, SESSION_KEYS):
        session.note_request(Request.ABANDONED_KEY, key, PATH, NOWHERE)
        session.destroy(key)
    session.logout()
    assert PILE in habits(cluster)


@pytest.mark.parametrize(
    ("destroyed", "is_leak"),
    [
        pytest.param(lambda number: number - 64, False, id="a cache of 64"),
        pytest.param(lambda number: number - 64 if number % 2 else -1, True, id="a cache that destroys every other"),
        pytest.param(lambda number: number if number % 4 else -1, True, id="a leak of one in four"),
        pytest.param(lambda number: number if number > 60 else -1, True, id="a leak before careful work"),
    ],
)
def test_a_bounded_cache_is_no_leak(cluster, destroyed, is_leak):
    session = client(cluster)
    keys = []
    for number in range(300):
        keys += pile(session, 1)
        if destroyed(number) >= 0:
            session.destroy(keys[destroyed(number)])
    assert (PILE in habits(cluster)) is is_leak


@pytest.mark.parametrize(
    ("used", "is_leak"),
    [
        pytest.param(lambda keys: keys * 3, False, id="a cache that is not full yet"),
        pytest.param(lambda keys: keys * 2, True, id="a batch that encrypts and checks"),
        pytest.param(lambda keys: keys[:1] * 300, True, id="a leak beside one key in use"),
    ],
)
def test_keys_that_stay_in_use_are_no_leak(cluster, used, is_leak):
    session = client(cluster)
    for key in used(pile(session, SESSION_KEYS + FEW)):
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert (PILE in habits(cluster)) is is_leak


def test_a_cache_without_a_bound_is_a_leak(cluster):
    session = client(cluster)
    for key in pile(session, CACHED_KEYS + SESSION_KEYS) * 3:
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert PILE in habits(cluster)


def test_token_keys_are_no_pile(cluster):
    pile(client(cluster), SESSION_KEYS, TOKEN=True)
    assert PILE not in habits(cluster)


@pytest.mark.soak
def test_memory_and_files_stay_bounded_over_a_million_operations(cluster):
    session = client(cluster)
    key = new_aes(session)

    def work(numbers):
        """Ask from new places, and from one that repeats; return the blocks in memory and the bytes in files."""
        for number in numbers:
            session.note_request(Request.ATTRIBUTES, number + 1, number + 1, place_in(f"line {number}"))
            session.record_finding("hkdf", str(number), place_in(f"line {number}"))
            search_and_use(session, key)
        files = sum(file.stat().st_size for file in (cluster.home / "uses").iterdir())
        return sys.getallocatedblocks(), files

    memory, files = work(range(100_000))
    later_memory, later_files = work(range(100_000, 1_000_000))
    print(f"after 100,000 and 1,000,000: {memory:,} and {later_memory:,} blocks, {files:,} and {later_files:,} bytes")
    assert later_memory < memory + 1000
    assert later_files == files
    assert collect(cluster.home)[Observation("encrypt", "AES")] == 1_000_000


@pytest.mark.parametrize(("wraps", "is_habit"), [(1, True), (2 * FEW, False)])
def test_wrapping_is_an_operation_that_a_search_serves(cluster, wraps, is_habit):
    session = client(cluster)
    key = new_aes(session)
    payload = new_aes(session)
    for _ in range(2 * REPEATS):
        session.note_request(Request.SEARCH, key, PATH, place_in("here"))
        for _ in range(wraps):
            session.wrap(key, ZERO_PAD, payload)
    assert (SEARCHES in habits(cluster)) is is_habit


def test_each_use_of_a_key_is_one_operation_of_its_program(session):
    key = new_aes(session)
    session.encrypt(key, MechanismType.AES_ECB, bytes(16))
    assert session._context.session.program.operations == 2
