"""Sends a daemon unexpected frames, as fast as it reads them."""

import random
import struct
from collections import Counter
from contextlib import suppress
from typing import Any

import msgpack

from bridge.engine import Attribute, MechanismType, ReturnCode
from server.calls import ALL, all_calls
from support.server.daemon import Daemon
from support.server.peer import Ended, Peer, with_length

MIB = 1 << 20
BATCH = 32  # frames that are sent before their answers are read
SESSION = 2_000  # frames after which the session and its keys are dropped
_SPARED = {"login", "loginAs", "changePassword", "logout", "close"}  # they would lock an account, or end the session
_NAMES = [name for name in Attribute.__members__ if name != "TOKEN"]
_ANSWERS = {0, *ReturnCode} - {ReturnCode.GENERAL_ERROR}


class Fuzzer:
    """A seeded source of frames for one daemon."""

    def __init__(self, daemon: Daemon, seed: int) -> None:
        self.sent = 0
        self.answers: Counter[int] = Counter()  # by code; -1 for an end without a message
        self.problems: list[str] = []
        self._daemon = daemon
        self._random = random.Random(seed)
        self._corpus: list[list[object]] = []

    def run(self, count: int) -> None:
        """Send ``count`` more frames, or stop at the first problem."""
        end = self.sent + count
        while self.sent < end and not self.problems:
            with self._daemon.alice() as first:
                calls = {name: call for name, call in all_calls(first).items() if name not in _SPARED}
                self._corpus = [[0, name, *arguments] for name, arguments in calls.items()]
                renewed = min(end, self.sent + SESSION)
                while self.sent < renewed and not self.problems:
                    self._connection(first.token, renewed)

    def _connection(self, token: bytes, end: int) -> None:
        with Peer.unix(self._daemon.socket) as peer:
            choice = self._random.random()
            if choice < 0.8:
                peer.hello(session=token)
            elif choice < 0.9:
                peer.hello()
            with suppress(Ended):
                while self.sent < end and not self.problems:
                    self._batch(peer)

    def _batch(self, peer: Peer) -> None:
        frames = [self._frame() for _ in range(self._random.randint(1, BATCH))]
        last = self._broken_ending() if self._random.random() < 0.05 else b""
        data = b"".join(map(with_length, frames)) + last
        with suppress(ConnectionError):
            peer.socket.sendall(data)
        for frame in frames:
            self.sent += 1
            self._check(peer, frame)
        if last:
            self.sent += 1
            raise Ended

    def _check(self, peer: Peer, frame: bytes) -> None:
        try:
            message = peer.receive()
        except Ended as ended:
            self.answers[-1 if ended.code is None else ended.code] += 1
            if ended.code not in {None, ReturnCode.ARGUMENTS_BAD}:
                self.problems.append(f"the connection ended with {ended.code}: {ended.message}; frame {frame.hex()}")
            raise
        except Exception as error:
            self.problems.append(f"{error!r} after the frame {frame[:2000].hex()}")
            raise Ended from None
        self.answers[message[1]] += 1
        if message[1] not in _ANSWERS:
            self.problems.append(f"the answer is {message[1:]} to the frame {frame[:2000].hex()}")
        # Scripts compare one of AWS's texts, which has no full stop.
        if message[1] and not message[2].endswith((".", "Cluster has already been activated")):
            self.problems.append(f"{message[2]!r} is not a sentence")

    def _frame(self) -> bytes:
        choice = self._random.random()
        if choice < 0.2:
            return self._mutate(bytearray(self._request()))
        if choice < 0.97:
            return self._any_request()
        return self._random.randbytes(self._random.choice((1, 2, 8, 64, 1000, 16_000)))

    def _request(self) -> bytes:
        return msgpack.packb([self._random.randint(1, 2**32 - 1), *self._random.choice(self._corpus)[1:]])

    def _mutate(self, data: bytearray) -> bytes:
        for _ in range(self._random.randint(1, 4)):
            at = self._random.randrange(len(data)) if data else 0
            match self._random.randrange(5):
                case 0 if data:
                    data[at] ^= 1 << self._random.randrange(8)
                case 1 if data:
                    data[at] = self._random.choice((0x00, 0x7F, 0x80, 0x90, 0xC0, 0xC1, 0xC6, 0xD9, 0xDD, 0xDF, 0xFF))
                case 2:
                    data[at:at] = self._random.randbytes(self._random.randint(1, 8))
                case 3:
                    del data[at : at + self._random.randint(1, 8)]
                case _:
                    data[at:at] = data[self._random.randrange(len(data) + 1) :][:40]
        return bytes(data) or b"\0"

    def _any_request(self) -> bytes:
        """Return a well-formed request with random arguments."""
        method = self._random.choice(list(ALL))
        if method in _SPARED:
            method = self._text()
        right = next((call[2:] for call in self._corpus if call[1] == method), [])
        arguments = [each if self._random.random() < 0.6 else self._value(2) for each in right]
        if self._random.random() < 0.1:
            arguments.append(self._value(2))
        return msgpack.packb([self._random.randint(1, 2**32 - 1), method, *arguments])

    def _text(self) -> str:
        return "".join(chr(self._random.randint(0, 0x2FF)) for _ in range(self._random.randint(0, 40)))

    def _value(self, depth: int) -> Any:
        rng = self._random
        makers = [
            lambda: None,
            lambda: rng.random() < 0.5,
            lambda: rng.choice((0, 1, -1, 2**31, 2**32, 2**63 - 1, 2**63, 2**64 - 1, -(2**63))),
            lambda: rng.getrandbits(rng.choice((4, 8, 16, 20, 63))),
            lambda: rng.random() * 1e300,
            lambda: rng.randbytes(rng.choice((0, 1, 16, 32, 300, 5000))),
            lambda: rng.choice(_NAMES),
            lambda: int(rng.choice(list(MechanismType))),
            self._text,
            lambda: [self._value(depth - 1) for _ in range(rng.randrange(4))],
            lambda: {name: self._value(depth - 1) for name in rng.sample(_NAMES, rng.randrange(5))},
        ]
        return rng.choice(makers if depth else makers[:-2])()

    def _broken_ending(self) -> bytes:
        """Return the end of a peer that leaves in mid-frame, or sends a false length."""
        rng = self._random
        request = self._request()
        invalid_length = struct.pack(">I", rng.choice((0, MIB + 1, 2**31, 2**32 - 1)))
        long_start = struct.pack(">I", MIB) + bytes(rng.randrange(100_000))
        cut_request = with_length(request)[: -rng.randint(1, len(request))]
        return rng.choice((invalid_length, long_start, bytes(rng.randint(1, 3)), cut_request))
