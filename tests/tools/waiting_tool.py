"""A tool under a parent that leaves its standard input open, as Java's ProcessBuilder and Node's exec do."""

import io
import os
import select

from support import forking
from support.jvm.tools import QUICK, Tools
from support.waiting import PATIENCE


class WaitingTool:
    """``hsmbridge keytool`` or ``jarsigner``. Its ``input`` stays open until the block ends."""

    def __init__(self, tools: Tools, tool: str, *arguments: str) -> None:
        their_input, our_input = os.pipe()
        self.input = io.FileIO(our_input, "w")
        self._output, their_output = os.pipe()
        command = ["-m", "bridge.cli", tool, *QUICK, *arguments]
        streams = {"stdin": their_input, "stdout": their_output, "stderr": their_output}
        self.process = forking.start(command, tools.environment, cwd=tools.folder, **streams)
        os.close(their_input)
        os.close(their_output)
        self.shown = ""

    def __enter__(self) -> WaitingTool:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait(PATIENCE)
        self.input.close()
        os.close(self._output)

    def answer(self, prompt: str, text: str = "") -> None:
        """Wait for a prompt, and then write the text."""
        while prompt not in self.shown:
            assert self._read(), f"no prompt {prompt!r} in {self.shown!r}"
        self.input.write(text.encode())

    def end(self, code: int = 0) -> str:
        """Wait for the end with an exit code, and return the output."""
        while self._read():
            pass
        assert self.process.wait(PATIENCE) == code, self.shown
        return self.shown

    def _read(self) -> bool:
        assert select.select([self._output], [], [], PATIENCE)[0], f"it still waits after {self.shown!r}"
        piece = os.read(self._output, 1 << 16)
        self.shown += piece.decode(errors="replace")
        return bool(piece)
