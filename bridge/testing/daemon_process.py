"""A process that serves one HSM after another, at one address and with one certificate.

A process that runs tests cannot serve itself: a PKCS#11 library may keep the GIL while it waits for an answer.
Requests and answers are lines of JSON on the standard streams.
"""

from __future__ import annotations

import json
import os
import select
import shutil
import signal
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.runtime import own_command
from bridge.server.listeners import Address, tcp_listener
from bridge.server.threaded_daemon import ThreadedDaemon, prepare_process
from bridge.store.disk.layout import CUSTOMER_CA
from bridge.store.disk.throwaway import is_abandoned
from bridge.system.process_privacy import forget_secrets, hide_variables
from bridge.testing.network_access import CERTIFICATES, HOST, Endpoint, require_certificates, serve_in_threads
from bridge.text import setting

_CHECK_SECONDS = 1.0


class DaemonProcess:
    """It ends when it is closed, or soon after this process. A fork of this process may use it too.

    Attributes:
        endpoint: reaches whichever HSM is served. Its CA lies in the process's folder.
    """

    def __init__(self, folder: Path) -> None:
        """Start it in a temporary folder, without an HSM.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if it does not start.
        """
        # Not a fork of this process, which may host a JVM.
        command = [*own_command(__name__), str(folder)]
        self._child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            self.endpoint = Endpoint(HOST, self._ask("")["port"], folder / CERTIFICATES / CUSTOMER_CA)
        except BaseException:
            self.close()
            raise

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
        assert self._child.stdin and self._child.stdout  # noqa: S101, PT018 - for mypy
        # A time limit may have ended a test that was waiting for an answer, so each has a number.
        number = os.urandom(8).hex()
        request = {"number": number, "home": home, "at_once": at_once, "clusters": setting(VARIABLE)}
        with suppress(OSError):  # it has ended, and its output says why
            os.write(self._child.stdin.fileno(), f"{json.dumps(request)}\n".encode())

        output = ""
        for line in self._child.stdout:
            if number.encode() in line:
                return json.loads(line)
            output += line.decode(errors="replace")
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"The process that serves the tests' HSMs has ended. {output}")

    def close(self) -> None:
        """End the process."""
        with self._child:
            self._child.kill()


class _Server:
    """The other side of :class:`DaemonProcess`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._listener = tcp_listener(Address(HOST, 0))
        self._listener.setblocking(False)
        self._lock = threading.Lock()
        self._home: Path | None = None
        self._daemon: ThreadedDaemon | None = None
        require_certificates(folder)

    def answer_requests(self) -> None:
        """Answer until the input ends."""
        for line in sys.stdin:
            request = json.loads(line)
            answer = {"number": request["number"], "port": self._listener.getsockname()[1]}
            try:
                with self._lock:
                    self._obey(request)
            except (HsmError, OSError) as error:
                answer["error"] = str(error)
            print(f"\n{json.dumps(answer)}", flush=True)

    def _obey(self, request: Any) -> None:
        home = Path(request["home"]) if request["home"] else None
        if home != self._home and self._daemon is not None:
            self._daemon.close()
            self._daemon = None
        self._home = home

        os.environ[VARIABLE] = request["clusters"]
        if request["at_once"]:
            self._start_daemon()

    def _start_daemon(self) -> None:
        """Start the daemon only once for an HSM: a test may stop it on purpose."""
        if self._home is None or self._daemon is not None:
            return

        if self._home != self._folder and self._home.exists():
            shutil.copytree(self._folder / CERTIFICATES, self._home / CERTIFICATES, dirs_exist_ok=True)
        self._daemon = serve_in_threads(self._home, self._listener)

    def await_connection(self) -> None:
        """Wait a moment for a connection that no daemon takes; start the daemon for it, or else end it."""
        daemon = self._daemon
        if daemon is not None and daemon.is_running():
            daemon.wait()
        if not select.select([self._listener], [], [], _CHECK_SECONDS)[0]:
            return

        with self._lock:
            with suppress(HsmError, OSError):  # the client sees its connection end
                self._start_daemon()
            if self._daemon is None or not self._daemon.is_running():
                with suppress(OSError):  # the client has given up
                    self._listener.accept()[0].close()


def _main(folder: Path) -> None:
    hide_variables()
    forget_secrets()
    prepare_process()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the tests, or their debugger

    server = _Server(folder)
    requests = threading.Thread(target=server.answer_requests, daemon=True)
    requests.start()

    # A fork of the tests' process may keep the input open after that process has ended.
    while requests.is_alive() and folder.exists() and not is_abandoned(folder):
        server.await_connection()
    os._exit(0)  # a usual exit would wait for the thread that reads the input


if __name__ == "__main__":
    _main(Path(sys.argv[1]))
