"""Several processes with one home."""

from collections import Counter

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.store import read_audit, verify_audit
from store.processes import processes
from support.engine.samples import code_of, new_pair, refused
from support.tampering import DIGEST
from support.users import log_in

pytestmark = pytest.mark.programs


def test_change_is_visible_to_the_next_operation_of_another_process(home):
    with processes(home, 2) as two:
        for number, (writer, reader) in enumerate([two, two[::-1]] * 3):
            label = f"key {number}"
            public, private = writer("pair", label)
            assert reader("sign", private)
            assert reader("find", label) == [public, private]
            writer("relabel", private, "renamed")
            assert reader("find", label) == [public]
            assert reader("find", "renamed") == [private]
            writer("destroy", private)
            with refused(ReturnCode.OBJECT_HANDLE_INVALID, f"0x{private:016x}"):
                reader("sign", private)


def test_concurrent_guesses_of_all_processes_count_together(home):
    with processes(home, 4, "admin") as several:
        for process in several:
            process.begin("together", *[["login", "alice", "wrong-password"]] * 4)
        codes = Counter(reply["error"] for process in several for reply in process.end())
        assert codes == {"PIN_INCORRECT": 5, "PIN_LOCKED": 11}
        several[0]("login", "admin", "admin-password")
        several[0]("change_password", "alice", "a-new-password")
        several[1]("login", "alice", "a-new-password")


def test_concurrent_processes_lose_no_key(home, hsm):
    with processes(home, 4) as several:
        for label in range(100):
            several[label % 4].begin("aes", str(label))
        labels = {several[label % 4].end(): str(label) for label in range(100)}
        assert all(process("find") == sorted(labels) for process in several)
    assert {handle: hsm.get(handle).label for handle in log_in(hsm, "alice").find({})} == labels
    assert len(labels) == 100


def test_only_one_of_two_concurrent_destroys_succeeds(home):
    with processes(home, 2) as two:
        for _ in range(10):
            handle = two[0]("aes", "contested")
            for process in two:
                process.begin("destroy", handle)
            assert {code_of(process.end) for process in two} == {ReturnCode.OBJECT_HANDLE_INVALID, None}


def test_session_keys_that_have_returned_are_in_the_log_of_a_killed_process(home):
    with processes(home, 1) as (victim,):
        before = verify_audit(home, lambda: None)
        keys = [victim("aes", "data key", False) for _ in range(20)]
        victim("destroy", keys[0])
        with pytest.raises(EOFError):
            victim("kill")

    assert verify_audit(home, lambda: None) == before + 21
    assert [record.event.key for record in read_audit(home, before)] == [*keys, keys[0]]


@pytest.mark.parametrize("committed", [False, True])
@pytest.mark.parametrize("command", ["pair", "destroy", "relabel", "login", "configure"])
def test_killed_writer_changes_state_and_log_exactly_if_it_committed(home, open_hsm, committed, command):
    hsms = [open_hsm(), open_hsm()]
    first, second = (log_in(hsm, "alice") for hsm in hsms)
    _, key = new_pair(first, TOKEN=True)
    assert second.sign(key, MechanismType.ECDSA, DIGEST)
    new = {Attribute.LABEL: "new"}
    arguments, has_happened = {
        "pair": (["new"], lambda session: {0: False, 2: True}[len(session.find(new))]),
        "destroy": (
            [key],
            lambda session: code_of(lambda: session.attributes(key)) is ReturnCode.OBJECT_HANDLE_INVALID,
        ),
        "relabel": ([key, "new"], lambda session: session.find(new) == [key]),
        "login": (["bob", "wrong"], lambda _: hsms[0].find_user(Role.CRYPTO_USER, "bob").failures == 1),
        "configure": ([], lambda session: session.settings.clear_extraction),
    }[command]
    with processes(home, 1) as (victim,):
        records = verify_audit(home, lambda: None)
        victim("die", committed)
        with pytest.raises(EOFError):
            victim(command, *arguments)

    if committed and command not in ("login", "configure"):
        records += 1
    assert verify_audit(home, lambda: None) == records
    assert [has_happened(session) for session in (first, second, log_in(open_hsm(), "alice"))] == [committed] * 3
    # The survivors still see each other's changes.
    _, later = new_pair(first, TOKEN=True)
    second.destroy(later)
    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        first.sign(later, MechanismType.ECDSA, DIGEST)


def test_fork_does_not_reuse_its_parents_handles(home, hsm):
    with processes(home, 1) as (process,):
        before = process("aes", "before")
        child, parent = (reply["ok"] for reply in process("forked", ["aes", "child"], ["aes", "parent"]))
    hsm.refresh()
    assert [hsm.get(handle).label for handle in (before, child, parent)] == ["before", "child", "parent"]
