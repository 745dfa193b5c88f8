"""Random sequences of key operations, compared with a small model of the HSM."""

import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from hypothesis import strategies as st
from hypothesis.stateful import Bundle, RuleBasedStateMachine, invariant, multiple, rule

from bridge.engine import Attribute, ReturnCode, Role
from bridge.store import open_home
from support.engine.samples import ZERO_PAD, code_of, new_aes, new_pair
from support.engine.state_machines import examples, run
from support.users import PASSWORDS, log_in

USERS = ("alice", "bob", "bob", "alice")
"""The user of each session. Even sessions use one HSM and odd ones another, on the same home, like two processes."""
SESSIONS = range(len(USERS))
ODD_SESSIONS = SESSIONS[1::2]

NUMBERS = st.sampled_from(SESSIONS)
CALLERS = st.none() | NUMBERS
"""None stands for the session that made the key. Without it, few calls would get past the check of the owner."""
LABELS = st.sampled_from(["", "a", "b"])


@dataclass
class Key:
    """What the model knows of a key. ``maker`` is the number of a session."""

    handle: int
    maker: int
    token: bool
    label: str
    public: bool = False
    destroyable: bool = True
    extractable: bool = True
    exists: bool = True

    def caller(self, drawn: int | None) -> int:
        return self.maker if drawn is None else drawn

    def is_visible_to(self, number: int) -> bool:
        if not self.exists:
            return False
        if not self.token:
            return number == self.maker
        return self.public or USERS[number] == USERS[self.maker]

    def refusal_to_manage(self, number: int) -> ReturnCode | None:
        if not self.is_visible_to(number):
            return ReturnCode.OBJECT_HANDLE_INVALID
        if USERS[number] != USERS[self.maker]:
            return ReturnCode.ACTION_PROHIBITED
        return None


class KeysMachine(RuleBasedStateMachine):
    """Two crypto users with two sessions each."""

    made = Bundle("made")

    def __init__(self, pristine: Path) -> None:
        super().__init__()
        self.folder = Path(tempfile.mkdtemp())
        self.home = shutil.copytree(pristine, self.folder / "home")
        self.hsms = [open_home(self.home), open_home(self.home)]
        self.sessions = [log_in(self.hsms[number % 2], USERS[number]) for number in SESSIONS]
        self.keys: dict[int, Key] = {}

    def teardown(self) -> None:
        for hsm in self.hsms:
            hsm.close()
        shutil.rmtree(self.folder)

    def remember(self, key: Key) -> Key:
        assert key.handle not in self.keys, "a handle was used twice"
        self.keys[key.handle] = key
        return key

    def end_session_keys(self, number: int) -> None:
        for key in self.keys.values():
            if key.maker == number and not key.token:
                key.exists = False

    @rule(target=made, number=NUMBERS, token=st.booleans(), label=LABELS, destroyable=st.booleans())
    def make_secret(self, number, token, label, destroyable):
        handle = new_aes(self.sessions[number], TOKEN=token, LABEL=label, DESTROYABLE=destroyable)
        return self.remember(Key(handle, number, token, label, destroyable=destroyable))

    @rule(target=made, number=NUMBERS, token=st.booleans(), label=LABELS)
    def make_pair(self, number, token, label):
        public_handle, private_handle = new_pair(self.sessions[number], TOKEN=token, LABEL=label)
        public = self.remember(Key(public_handle, number, token, label, public=True))
        private = self.remember(Key(private_handle, number, token, label))
        return multiple(public, private)

    @rule(caller=CALLERS, key=made)
    def destroy(self, caller, key):
        number = key.caller(caller)
        expected = key.refusal_to_manage(number)
        if expected is None and not key.destroyable:
            expected = ReturnCode.ACTION_PROHIBITED

        assert code_of(lambda: self.sessions[number].destroy(key.handle)) is expected

        if expected is None:
            key.exists = False

    @rule(caller=CALLERS, key=made, label=LABELS, token=st.booleans(), extractable=st.booleans())
    def change(self, caller, key, label, token, extractable):
        number = key.caller(caller)
        template = {Attribute.LABEL: label, Attribute.TOKEN: token}
        goes_back = key.token and not token
        if not key.public:
            template[Attribute.EXTRACTABLE] = extractable
            goes_back |= extractable and not key.extractable

        expected = key.refusal_to_manage(number)
        if expected is None and goes_back:
            expected = ReturnCode.ATTRIBUTE_READ_ONLY

        assert code_of(lambda: self.sessions[number].set_attributes(key.handle, template)) is expected

        if expected is None:
            key.label = label
            key.token = token
            key.extractable = extractable

    @rule(caller=CALLERS, key=made)
    def wrap(self, caller, key):
        number = key.caller(caller)
        expected = None
        if not key.is_visible_to(number):
            expected = ReturnCode.OBJECT_HANDLE_INVALID
        elif key.public:
            expected = ReturnCode.KEY_NOT_WRAPPABLE
        elif not key.extractable:
            expected = ReturnCode.KEY_UNEXTRACTABLE

        session = self.sessions[number]
        wrapping = new_aes(session)
        assert code_of(lambda: session.wrap(wrapping, ZERO_PAD, key.handle)) is expected
        session.destroy(wrapping)

    @rule(caller=CALLERS, key=made)
    def read(self, caller, key):
        number = key.caller(caller)
        session = self.sessions[number]
        if not key.is_visible_to(number):
            assert code_of(lambda: session.attributes(key.handle)) is ReturnCode.OBJECT_HANDLE_INVALID
            return

        attributes = session.attributes(key.handle)
        assert attributes[Attribute.LABEL] == key.label
        assert attributes[Attribute.TOKEN] is key.token
        if not key.public:
            assert attributes[Attribute.EXTRACTABLE] is key.extractable

    @rule(number=NUMBERS)
    def log_in_again(self, number):
        name = USERS[number]
        self.sessions[number].logout()
        self.sessions[number].login(Role.CRYPTO_USER, name, PASSWORDS[name])
        self.end_session_keys(number)

    @rule()
    def restart_second_process(self):
        self.hsms[1].close()
        self.hsms[1] = open_home(self.home)
        for number in ODD_SESSIONS:
            self.sessions[number] = log_in(self.hsms[1], USERS[number])
            self.end_session_keys(number)

    @invariant()
    def each_session_finds_its_keys(self):
        for number, session in enumerate(self.sessions):
            visible = [key for key in self.keys.values() if key.is_visible_to(number)]
            assert session.find({}) == sorted(key.handle for key in visible)
            assert session.find({Attribute.LABEL: "a"}) == sorted(key.handle for key in visible if key.label == "a")


@examples(30)
def test_keys_behave_like_the_model(pristine_home, examples):
    run(lambda: KeysMachine(pristine_home), examples)
