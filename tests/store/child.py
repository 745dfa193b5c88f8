"""A program that opens a home and runs commands; store/processes.py starts it.

Each line of input is a JSON list. The reply is one line: ``{"ok": result}`` or ``{"error": code, "message": text}``.
"""

import json
import os
import random
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from pathlib import Path

from bridge.engine import Attribute, Hsm, HsmError, MechanismType, Role
from bridge.engine.keys.curves import curve_named
from bridge.store import open_home
from bridge.store.database.change_counter import ChangeCounter


def reply(content: object) -> None:
    # One write: a killed process leaves a whole line or none.
    os.write(1, json.dumps(content).encode() + b"\n")


class Commands:
    def __init__(self, hsm: Hsm) -> None:
        self.hsm = hsm
        self.session = hsm.open_session()

    def run(self, command: list) -> dict[str, object]:
        """Run a method of this class, or else of the session."""
        name, *arguments = command
        try:
            return {"ok": getattr(self if hasattr(self, name) else self.session, name)(*arguments)}
        except HsmError as error:
            return {"error": error.code.name, "message": error.message}

    def login(self, name: str, password: str) -> None:
        self.session = self.hsm.open_session()
        self.session.login(Role.ADMIN if name == "admin" else Role.CRYPTO_USER, name, password.encode())

    def aes(self, label: str, token: bool = True) -> int:
        template = {Attribute.VALUE_LEN: 16, Attribute.LABEL: label, Attribute.TOKEN: token}
        return self.session.generate_key(MechanismType.AES_KEY_GEN, template)

    def pair(self, label: str) -> tuple[int, int]:
        both = {Attribute.TOKEN: True, Attribute.LABEL: label}
        public = {Attribute.EC_PARAMS: curve_named("secp256r1").params, **both}
        return self.session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, public, both)

    def sign(self, handle: int) -> str:
        return self.session.sign(handle, MechanismType.ECDSA, bytes(32)).hex()

    def find(self, label: str | None = None) -> list[int]:
        return self.session.find({} if label is None else {Attribute.LABEL: label})

    def relabel(self, handle: int, label: str) -> None:
        self.session.set_attributes(handle, {Attribute.LABEL: label})

    def change_password(self, name: str, password: str) -> None:
        self.session.change_password(Role.CRYPTO_USER, name, password.encode())

    def configure(self) -> None:
        self.hsm.configure(clear_extraction=True)

    def kill(self) -> None:
        signal.raise_signal(signal.SIGKILL)

    def die(self, after_commit: bool) -> None:
        """Be killed in the next transaction: after it is announced, or after it is committed."""
        announce = ChangeCounter.set
        begin = self.hsm._storage.transaction

        @contextmanager
        def commit_and_die():
            with begin() as transaction:
                yield transaction
            signal.raise_signal(signal.SIGKILL)

        def announce_and_die(counter: ChangeCounter, generation: int) -> None:
            announce(counter, generation)
            signal.raise_signal(signal.SIGKILL)

        if after_commit:
            self.hsm._storage.transaction = commit_and_die
        else:
            ChangeCounter.set = announce_and_die

    def together(self, *commands: list) -> list[object]:
        """Run each command in its own thread."""
        with ThreadPoolExecutor(len(commands)) as pool:
            return list(pool.map(self.run, commands))

    def forked(self, in_child: list, in_parent: list) -> list[object]:
        """Run one command in a fork, and then another here."""
        reader, writer = os.pipe()
        if os.fork() == 0:
            os.write(writer, json.dumps(self.run(in_child)).encode())
            os._exit(0)
        os.close(writer)
        os.wait()
        return [json.loads(os.read(reader, 4096)), self.run(in_parent)]

    def churn(self, seed: int) -> None:
        """Create and destroy keys until killed, and print a line before and after each operation."""
        rng = random.Random(seed)
        handles = []
        for number in count():
            if handles and rng.random() < 0.4:
                handle = handles.pop(rng.randrange(len(handles)))
                reply(["destroying", handle])
                self.session.destroy(handle)
                reply(["destroyed", handle])
            else:
                label = f"{seed}-{number}"
                reply(["creating", label])
                handles += self.pair(label)
                reply(["created", label, *handles[-2:]])


if __name__ == "__main__":
    commands = Commands(open_home(Path(sys.argv[1])))
    for line in sys.stdin:
        reply(commands.run(json.loads(line)))
