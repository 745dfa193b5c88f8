"""A process that serves one HSM after another, at one address and with one certificate.

A process that runs tests cannot serve itself: a PKCS#11 library may keep the GIL while it waits for an answer.
Requests and answers are lines of JSON on the standard streams.
"""

from __future__ import annotations

import itertools
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from typing import Any

from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.runtime import own_command
from bridge.server.listeners import Address, tcp_listener
from bridge.server.threaded_daemon import ThreadedDaemon, prepare_process
from bridge.store.disk.layout import CUSTOMER_CA
from bridge.store.disk.private_files import make_folder, write_new
from bridge.store.disk.throwaway import is_abandoned
from bridge.system.closing import close_on_error
from bridge.system.path_checks import exists
from bridge.system.process_privacy import forget_secrets, hide_variables
from bridge.system.sockets import wakeup_pair
from bridge.system.working_directory import working_directory
from bridge.testing.network_access import CERTIFICATES, HOST, Endpoint, require_certificates, serve_in_threads
from bridge.text import setting

_CHECK_SECONDS = 1.0


class DaemonProcess:
    """It ends when it is closed, or soon after this process. A fork of this process may use it too.

    Attributes:
        endpoint: reaches whichever HSM is served. Its CA lies in the process's folder.
    """

    def __init__(self, folder: Path) -> None:
        """Start it in a temporary folder, without an HSM. It gets the present variables and working directory.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if it does not start.
        """
        self.endpoint = Endpoint(HOST, 0, folder / CERTIFICATES / CUSTOMER_CA)
        self._folder = folder
        self._variables = dict(os.environ)
        self._working_directory = working_directory()
        self._child = self._start()
        with close_on_error(self):
            self._exchange("", at_once=False)

    def _start(self) -> subprocess.Popen[bytes]:
        # Not a fork of this process, which may host a JVM.
        return subprocess.Popen(
            [*own_command(__name__), str(self._folder), str(self.endpoint.port)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=self._variables,
            cwd=self._working_directory or None,
        )

    def switch_to(self, home: Path | None) -> None:
        """End the connections to the present HSM. The daemon of the next one starts with its first connection."""
        self._ask(str(home or ""))

    def serve(self, home: Path) -> Endpoint:
        """Start the daemon of an HSM now, in the place of any other, and return an endpoint with the CA in its home.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the daemon does not start.
        """
        answer = self._ask(str(home), at_once=True)
        if "error" in answer:
            raise HsmError(
                ReturnCode.FUNCTION_FAILED, f"The daemon for the HSM in {home} did not start. {answer['error']}"
            )
        return self.endpoint._replace(ca_file=home / CERTIFICATES / CUSTOMER_CA)

    def _ask(self, home: str, *, at_once: bool = False) -> Any:
        """Start the process again if it has ended: a test may kill all its children."""
        with suppress(HsmError):
            return self._exchange(home, at_once=at_once)

        self.close()
        self._child = self._start()
        return self._exchange(home, at_once=at_once)

    def _exchange(self, home: str, *, at_once: bool) -> Any:
        assert self._child.stdin and self._child.stdout  # noqa: S101, PT018 - for mypy
        # A time limit may have ended a test that was waiting for an answer, so each has a number.
        number = os.urandom(8).hex()
        request = {"number": number, "home": home, "at_once": at_once, "clusters": setting(VARIABLE)}
        with suppress(OSError):  # it has ended, and its output says why
            os.write(self._child.stdin.fileno(), f"{json.dumps(request)}\n".encode())

        output = ""
        for line in self._child.stdout:
            if number.encode() in line:
                answer = json.loads(line)
                self.endpoint = self.endpoint._replace(port=answer["port"])
                return answer
            output += line.decode(errors="replace")
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"The process that serves the tests' HSMs has ended. {output}")

    def close(self) -> None:
        """End the process."""
        with self._child:
            self._child.kill()


class _Server:
    """The other side of :class:`DaemonProcess`. The port refuses connections once its HSM's daemon has ended."""

    def __init__(self, folder: Path, port: int) -> None:
        self._folder = folder
        self._port = port
        self._listener = self._listen()
        self._home: Path | None = None
        self._daemon: ThreadedDaemon | None = None
        self._may_start = False  # only once for an HSM: a test may stop its daemon on purpose
        require_certificates(folder)

    def _listen(self) -> socket.socket:
        try:
            listener = tcp_listener(Address(HOST, self._port))
        except HsmError:  # another program has taken the port, so only new clients can be served
            listener = tcp_listener(Address(HOST, 0))
        self._port = listener.getsockname()[1]
        return listener

    def run(self, bell: socket.socket, requests: SimpleQueue[str]) -> None:
        """Serve until a request is empty, or the tests have ended. The bell has a byte for each request."""
        while True:
            waiting = [bell, self._listener] if self._may_start else [bell]
            ready, _, _ = select.select(waiting, [], [], _CHECK_SECONDS)

            if bell in ready:
                bell.recv(1)
                if not (line := requests.get()):
                    return
                print(f"\n{json.dumps(self._answer(json.loads(line)))}", flush=True)
            elif ready:
                with suppress(HsmError, OSError):  # the client sees its connection end
                    self._start_daemon()
            elif is_abandoned(self._folder) or not exists(self._folder):
                return  # a fork of the tests' process has kept the input open

    def _answer(self, request: Any) -> dict[str, object]:
        os.environ[VARIABLE] = request["clusters"]
        home = Path(request["home"]) if request["home"] else None

        answer = {"number": request["number"]}
        try:
            if home != self._home:
                self._switch_to(home)
            if request["at_once"] and self._may_start:
                self._start_daemon()
        except (HsmError, OSError) as error:
            answer["error"] = str(error)
        return {**answer, "port": self._port}

    def _switch_to(self, home: Path | None) -> None:
        if not self._may_start:
            self._take_port_back()
        self._home = home
        self._may_start = True

    def _take_port_back(self) -> None:
        """End the daemon, which closes its listener; a copy keeps the port from other programs meanwhile."""
        copy = None
        with suppress(OSError):  # it is closed already
            copy = self._listener.dup()

        if self._daemon is not None:
            self._daemon.close()
            self._daemon = None
        self._listener.close()
        self._listener = copy or self._listen()

    def _start_daemon(self) -> None:
        self._may_start = False
        if self._home is None:
            self._listener.close()
            return

        with close_on_error(self._listener):
            if exists(self._home):  # a test may have closed its HSM
                _copy_files(self._folder / CERTIFICATES, self._home / CERTIFICATES)
            self._daemon = serve_in_threads(self._home, self._listener)


def _copy_files(source: Path, target: Path) -> None:
    """Unlike ``shutil``, keep the key private on Windows too."""
    make_folder(target)
    for file in source.iterdir():
        if not exists(target / file.name):
            write_new(target / file.name, file.read_bytes())


def _read_in_thread(button: socket.socket, requests: SimpleQueue[str]) -> None:
    """Pass each line of the input on, and then an empty one: on Windows, ``select`` cannot wait for a pipe."""
    # Under another descriptor, so that no library that looks at standard input waits for this read.
    lines = os.fdopen(os.dup(sys.stdin.fileno()), encoding="ascii")
    os.dup2(os.open(os.devnull, os.O_RDONLY), sys.stdin.fileno())

    def read() -> None:
        for line in itertools.chain(lines, [""]):
            requests.put(line)
            button.send(b".")

    threading.Thread(target=read, daemon=True).start()


def _main(folder: Path, port: int) -> None:
    hide_variables()
    forget_secrets()
    prepare_process()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the tests, or their debugger

    bell, button = wakeup_pair()
    requests = SimpleQueue[str]()
    _read_in_thread(button, requests)
    _Server(folder, port).run(bell, requests)
    os._exit(0)  # a usual exit may wait for the thread that reads


if __name__ == "__main__":
    _main(Path(sys.argv[1]), int(sys.argv[2]))
