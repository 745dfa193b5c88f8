"""Random sequences of key operations, compared with a small model of the HSM."""

from __future__ import annotations

import itertools
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

import pytest
from conftest import PASSWORDS, log_in
from hypothesis import strategies as st
from hypothesis.stateful import Bundle, RuleBasedStateMachine, invariant, rule

from bridge.engine import Attribute, Hsm, ReturnCode, Role
from bridge.engine.attributes import Value
from bridge.store import open_home
from engine.keys import code_of, new_aes, new_pair
from engine.test_users_model import run_machine

LABELS = st.sampled_from(["", "a", "b"])
SESSIONS = range(4)
"""Two users with two sessions each, in two HSMs that have the same home open, like two processes."""
NUMBERS = st.sampled_from(SESSIONS)


@dataclass
class Key:
    owner: str
    session: int | None
    label: str
    public: bool
    destroyable: bool = True
    extractable: bool = True


class HsmMachine(RuleBasedStateMachine):
    """Two users with two sessions each."""

    pristine: Path
    handles = Bundle("handles")

    def __init__(self) -> None:
        super().__init__()
        self.folder = Path(tempfile.mkdtemp())
        shutil.copytree(self.pristine, self.folder / "home")
        self.hsms: list[Hsm] = [open_home(self.folder / "home") for _ in range(2)]
        self.users = ["alice", "bob", "bob", "alice"]
        self.sessions = [log_in(self.hsms[number % 2], self.users[number]) for number in SESSIONS]
        self.keys: dict[int, Key] = {}
        self.used_handles: set[int] = set()

    def teardown(self) -> None:
        for hsm in self.hsms:
            hsm.close()
        shutil.rmtree(self.folder)

    def is_visible(self, number: int, key: Key) -> bool:
        if key.session is not None:
            return key.session == number
        return key.public or key.owner == self.users[number]

    def expect(self, number: int, handle: int, manage: bool = False, allowed: bool = True) -> ReturnCode | None:
        key = self.keys.get(handle)
        if key is None or not self.is_visible(number, key):
            return ReturnCode.OBJECT_HANDLE_INVALID
        if manage and (key.owner != self.users[number] or not allowed):
            return ReturnCode.ACTION_PROHIBITED
        return None

    @rule(target=handles, number=NUMBERS, token=st.booleans(), label=LABELS, destroyable=st.booleans())
    def make_secret(self, number: int, token: bool, label: str, destroyable: bool) -> int:
        handle = new_aes(self.sessions[number], TOKEN=token, LABEL=label, DESTROYABLE=destroyable)
        self.add(handle, Key(self.users[number], None if token else number, label, False, destroyable))
        return handle

    @rule(target=handles, number=NUMBERS, token=st.booleans(), label=LABELS, half=st.integers(0, 1))
    def make_pair(self, number: int, token: bool, label: str, half: int) -> int:
        pair = new_pair(self.sessions[number], TOKEN=token, LABEL=label)
        for handle, public in zip(pair, (True, False), strict=True):
            self.add(handle, Key(self.users[number], None if token else number, label, public))
        return pair[half]

    def add(self, handle: int, key: Key) -> None:
        assert handle not in self.used_handles
        self.used_handles.add(handle)
        self.keys[handle] = key

    @rule(number=NUMBERS, handle=handles)
    def destroy(self, number: int, handle: int) -> None:
        key = self.keys.get(handle)
        code = self.expect(number, handle, manage=True, allowed=key is None or key.destroyable)
        assert code_of(lambda: self.sessions[number].destroy(handle)) is code
        if code is None:
            del self.keys[handle]

    @rule(number=NUMBERS, handle=handles, label=LABELS, persist=st.booleans(), extractable=st.booleans())
    def change(self, number: int, handle: int, label: str, persist: bool, extractable: bool) -> None:
        key = self.keys.get(handle)
        template: dict[Attribute, Value] = {Attribute.LABEL: label}
        if persist:
            template[Attribute.TOKEN] = True
        if key is not None and not key.public:
            template[Attribute.EXTRACTABLE] = extractable
        code = self.expect(number, handle, manage=True)
        if code is None and key is not None and not key.public and extractable and not key.extractable:
            code = ReturnCode.ATTRIBUTE_READ_ONLY
        assert code_of(lambda: self.sessions[number].set_attributes(handle, template)) is code
        if code is None:
            key.label = label
            key.session = None if persist else key.session
            key.extractable = key.extractable and (extractable or key.public)

    @rule(number=NUMBERS, handle=handles)
    def read(self, number: int, handle: int) -> None:
        code = self.expect(number, handle)
        assert code_of(lambda: self.sessions[number].attributes(handle)) is code
        if code is None:
            attributes = self.sessions[number].attributes(handle)
            key = self.keys[handle]
            assert attributes[Attribute.LABEL] == key.label
            assert attributes[Attribute.TOKEN] is (key.session is None)
            assert attributes.get(Attribute.EXTRACTABLE, True) is key.extractable

    @rule(number=NUMBERS)
    def log_in_again(self, number: int) -> None:
        self.sessions[number].logout()
        self.sessions[number].login(Role.CRYPTO_USER, self.users[number], PASSWORDS[self.users[number]])
        self.keys = {handle: key for handle, key in self.keys.items() if key.session != number}

    @rule()
    def restart_second_process(self) -> None:
        self.hsms[1].close()
        self.hsms[1] = open_home(self.folder / "home")
        for number in SESSIONS[1::2]:
            self.sessions[number] = log_in(self.hsms[1], self.users[number])
        self.keys = {handle: key for handle, key in self.keys.items() if key.session not in SESSIONS[1::2]}

    @invariant()
    def each_session_finds_its_keys(self) -> None:
        for number, label in itertools.product(SESSIONS, (None, "a")):
            expected = sorted(
                handle
                for handle, key in self.keys.items()
                if self.is_visible(number, key) and (label is None or key.label == label)
            )
            assert self.sessions[number].find({} if label is None else {Attribute.LABEL: label}) == expected


@pytest.mark.parametrize("examples", [10, pytest.param(2000, marks=[pytest.mark.soak, pytest.mark.timeout(3600)])])
def test_hsm_behaves_like_the_model(pristine_home: Path, examples: int) -> None:
    HsmMachine.pristine = pristine_home
    run_machine(HsmMachine, examples)
