"""A daemon in threads of the calling process, which may serve many homes and do other work."""

from __future__ import annotations

import logging
import os
import signal
import socket
import threading
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from contextvars import Context
from pathlib import Path
from typing import override

from bridge.engine import HsmError, ReturnCode
from bridge.server.accept_loop import Keeper
from bridge.server.daemon import Daemon, Service, tune_process
from bridge.server.daemon_log import SERVED_HOME, log_into_homes
from bridge.server.threads import NO_THREADS
from bridge.store import Passphrase
from bridge.store.disk.errors import translate_errors
from bridge.system.sockets import wakeup_pair

_log = logging.getLogger(__name__)

_INTERRUPT_SECONDS = 0.2


def prepare_process() -> None:
    """Set up a process of hsmbridge's own for such daemons, and send the log of each to its home."""
    tune_process()
    log_into_homes()


class ThreadedDaemon(Keeper):
    """Serves a home until it is closed, stopped or idle, or the home is gone. Then it frees its threads and files.

    Only the maps of the home's use counts may last until the next garbage collection, which
    :func:`bridge.system.files.remove_folder` starts if they are in its way.

    No supervisor restarts it: after a defect in one of its threads it ends, and logs the reason.
    """

    def __init__(
        self,
        home: Path,
        service: Service,
        passphrase: Passphrase = lambda: None,
        *,
        owns_process: bool = False,
        inherited: Sequence[socket.socket] = (),
    ) -> None:
        """Return once it listens, and has written its status file.

        Args:
            owns_process: this process does nothing else, so ``serve --stop`` may kill it.
            inherited: further listeners, which it closes when it ends.

        Raises:
            HsmError: as :class:`Daemon`; ``FUNCTION_FAILED`` if the system refuses a thread.
        """
        self._has_failed = False
        self._ordering = threading.RLock()  # a signal's handler may interrupt its owner

        with translate_errors(home), ExitStack() as undo:
            self._daemon = Daemon(home, service, passphrase, inherited)
            undo.callback(self._daemon.close)
            if owns_process:
                self._daemon.lock.write_pid()
            else:
                self._daemon.lock.write_name()

            self.orders, self._to_server = wakeup_pair()
            undo.callback(self._close_orders)
            self._server = self._daemon.new_server(self, os.getpid())
            undo.callback(self._server.close)

            self._held = undo.pop_all()

        self._thread = threading.Thread(target=Context().run, args=(self._serve,), daemon=True)
        try:
            self._thread.start()
        except RuntimeError:
            self._held.close()
            raise HsmError(ReturnCode.FUNCTION_FAILED, NO_THREADS) from None

    def stop(self) -> None:
        """Make it end once the pending requests are answered, or the second time at once; do not wait for that."""
        with self._ordering, suppress(OSError):  # it has ended
            self._to_server.send(b".")

    def close(self) -> None:
        """Drop the connections, and wait until it has ended; closing twice does nothing."""
        self._end_orders()
        self._thread.join()

    def wait(self) -> None:
        """Wait until it has ended."""
        while self._thread.is_alive():
            # On Windows, Ctrl-C does not interrupt this call.
            self._thread.join(_INTERRUPT_SECONDS)

    def wait_as_main(self, ready: Callable[[], None] = lambda: None) -> None:
        """Wait in the main thread of a process that does nothing else, and stop at SIGTERM or Ctrl-C.

        Args:
            ready: is called once the signals are handled.

        Raises:
            HsmError: ``GENERAL_ERROR`` if it has ended after a defect.
        """
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda *_: self.stop())
        ready()

        self.wait()
        if self._has_failed:
            raise HsmError(ReturnCode.GENERAL_ERROR, "The daemon has failed; its log has the reason. Start it again.")

    def _serve(self) -> None:
        SERVED_HOME.set(self._daemon.home)
        with self._held:
            try:
                _log.info("serving", extra={"home": str(self._daemon.home), "listen": self._daemon.tls_addresses()})
                self._server.run()
                _log.info("stopped")
            except Exception:
                _log.exception("the daemon failed")
                self._has_failed = True

    def _end_orders(self) -> None:
        with self._ordering, suppress(OSError):  # it has ended
            self._to_server.shutdown(socket.SHUT_WR)

    def _close_orders(self) -> None:
        with self._ordering:
            self._to_server.close()
            self.orders.close()

    @override
    def on_check(self) -> None:
        """Do nothing: nobody waits for a sign of life."""

    @override
    def reason_to_stop(self) -> str:
        """See :class:`Keeper`."""
        return self._daemon.lock.reason_to_stop()

    @override
    def on_failure(self) -> None:
        """See :class:`Keeper`."""
        self._has_failed = True
        self._end_orders()
