"""Encoding answers in several threads."""

import threading
from typing import Any

import msgpack

from bridge.contract.protocol_frames import LENGTH_BYTES, encode_success


class Interrupted(dict[str, str]):
    """A result whose encoding is interrupted by another thread's, as any thread switch may do."""

    answers: list[bytes]

    def items(self) -> Any:
        """Encode another answer in a second thread first."""
        self.answers = []
        other = threading.Thread(target=lambda: self.answers.append(encode_success(2, "the other's")))
        other.start()
        other.join()
        return super().items()


def test_answers_of_two_threads_do_not_mix():
    result = Interrupted(owner="alice")
    answer = encode_success(1, result)
    assert msgpack.unpackb(answer[LENGTH_BYTES:]) == [1, 0, {"owner": "alice"}]
    assert [msgpack.unpackb(other[LENGTH_BYTES:]) for other in result.answers] == [[2, 0, "the other's"]]
