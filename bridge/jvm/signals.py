"""Signals and forks of a Python program that has a JVM in its process."""

from __future__ import annotations

import atexit
import contextlib
import functools
import os
import selectors
import signal
import socket
import sys
import threading
import traceback
from collections.abc import Iterator
from types import FrameType
from typing import Any

import jpype
import jpype.config  # JPype would import it at the end, when there may be too many open files for that

from bridge.engine import HsmError, ReturnCode
from bridge.system import real_time
from bridge.system.forks import block_signals_in_forks, on_fork
from bridge.system.processes import signal_main_thread
from bridge.system.streams import is_terminal

_FORK_MESSAGE = (
    "A JVM does not survive a fork, and this process was forked from one that has a JVM: start it with "
    'multiprocessing.get_context("spawn") or subprocess, or fork before the JVM is started.'
)
_SHUTDOWN_MESSAGE = (
    "The JVM was shut down, and a process cannot start a second one: call jpype.shutdownJVM() last, if at all."
)
_GRACE_SECONDS = 5.0
"""Seconds that a Java call has to return after a signal that ends the program."""
_DEFAULTS = (signal.SIG_DFL, signal.default_int_handler)

_forked: list[bool] = []
"""Not empty in a process that was forked from one with a JVM."""


def refuse_lost_jvm() -> None:
    """Refuse to continue in a process that has lost its JVM.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` in a fork of a process with a JVM, and after the JVM's end.
    """
    if not jpype._core._JVM_started or jpype.isJVMStarted():
        return

    if _forked:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, _FORK_MESSAGE)
    raise HsmError(ReturnCode.ACTION_PROHIBITED, _SHUTDOWN_MESSAGE)


@functools.cache
def disable_jvm_in_forks() -> None:
    """Make JPype refuse calls in forks of this process: they lack the JVM's threads, so calls could hang."""
    on_fork(after_in_child=_disable_jvm)


def _disable_jvm() -> None:
    _forked.append(True)
    # JPype forgets the JVM without waiting for its end.
    jpype._jpype.shutdown(False, True)
    jpype.JVMNotRunning.__str__ = lambda _: _FORK_MESSAGE


def jpype_shutdown_hook() -> Any:
    """Return JPype's shutdown hook.

    It interrupts the program's threads and disconnects Python while they, and the program's own hooks, may still use
    keys. Plain ``java`` does nothing of the kind.
    """
    hooks = private_value("java.lang.ApplicationShutdownHooks", "hooks").keySet()
    threads = jpype.JClass("java.lang.Thread").getAllStackTraces().keySet()

    # The hook has no name. `JPypeContext.initialize` creates it right after this thread.
    (queue,) = (thread for thread in threads if thread.getName() == "Python Reference Queue")
    later = [hook for hook in hooks if hook.getId() > queue.getId()]
    return min(later, key=lambda hook: hook.getId())


def jpype_loader() -> Any:
    """Return JPype's class loader, also within a function of ``jpype.onJVMStart``."""
    return jpype.JClass("org.jpype.JPypeContext").getInstance().getClassLoader()


def open_to_python(java_class: Any) -> None:
    """Open a class's package to JPype's loader only, so that the program may do no more than with ``java``."""
    callers = jpype_loader().getUnnamedModule()
    jpype.JClass("jdk.internal.module.Modules").addOpens(java_class.getModule(), java_class.getPackageName(), callers)


def private_value(owner: str, name: str) -> Any:
    """Return a private static field of one of the JDK's classes."""
    found = jpype.JClass("java.lang.Class").forName(owner)
    open_to_python(found)
    field = found.getDeclaredField(name)
    field.setAccessible(True)
    return field.get(None)


@contextlib.contextmanager
def interrupts_in_python() -> Iterator[None]:
    """Let Ctrl-C raise ``KeyboardInterrupt`` in a block. The JVM would end at once, and leave a prompt without echo."""
    handler = signal.getsignal(signal.SIGINT)
    if not is_terminal(sys.stdin) or not callable(handler) or threading.current_thread() is not threading.main_thread():
        yield
        return

    kind = jpype.JClass("jdk.internal.misc.Signal")
    interrupt = kind("INT")
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(jpype.JClass("java.lang.IllegalArgumentException")):  # -Xrs has left it to Python
            stack.callback(kind.handle, interrupt, kind.handle(interrupt, kind.Handler.SIG_DFL))
        signal.signal(signal.SIGINT, handler)
        yield


def handle_signals() -> None:
    """Handle Ctrl-C and SIGTERM in Python, also while the main thread waits in Java; no effect in other threads."""
    if threading.current_thread() is threading.main_thread():
        _install_handlers()


@functools.cache
def _install_handlers() -> None:
    _Signals()


def _is_python_exiting(frame: FrameType | None = None) -> bool:
    """Return whether only Python's clean-up is left; the frame is that of the main thread."""
    alive = {thread for thread in threading.enumerate() if not thread.daemon and thread.is_alive()}
    if frame and _is_in_threading_shutdown(frame):
        alive.discard(threading.main_thread())  # it is about to be marked as done
    return not alive


def _is_in_threading_shutdown(frame: FrameType) -> bool:
    calls = traceback.walk_stack(frame)
    return any(call.f_globals is vars(threading) and call.f_code.co_name == "_shutdown" for call, _ in calls)


def _exit_code(end: SystemExit) -> int:
    """Return the code with which Python would exit."""
    if end.code is None:
        return 0
    if isinstance(end.code, int):
        return end.code
    return 1


class _Signals:
    """Handles the signals that end a program; interrupts the main thread if it waits in Java."""

    def __init__(self) -> None:
        self._main = jpype.JClass("java.lang.Thread").currentThread()
        self._initial_threads = jpype.JClass("java.lang.Thread").getAllStackTraces().keySet()
        self._jpype_hook = jpype_shutdown_hook()
        self._code: int | None = None
        self._is_exiting = False
        self._is_jvm_exiting = False
        self._watcher_in_java = threading.Lock()
        self._interrupting = threading.RLock()  # a second signal can run the handler within the handler
        self._is_interrupted = False

        self._handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)}
        for number, handler in self._handlers.items():
            if callable(handler) or handler == signal.SIG_DFL:
                signal.signal(number, self._handle)

        # Has a byte for each signal that was not handled yet.
        self._pending, self._wakeup = socket.socketpair()
        self._pending.setblocking(False)
        self._wakeup.setblocking(False)
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._pending, selectors.EVENT_READ)
        other = signal.set_wakeup_fd(self._wakeup.fileno(), warn_on_full_buffer=False)
        if other != -1:
            signal.set_wakeup_fd(other)  # the program's event loop needs it

        self._watcher = threading.Thread(target=self._watch, name="hsmbridge-signals", daemon=True)
        self._watcher.start()
        atexit.register(self._end_python)
        block_signals_in_forks(self._handlers, self._restore_handlers)

    def _handle(self, number: int, frame: FrameType | None) -> None:
        handler = self._handlers[signal.Signals(number)]
        if not callable(handler) and _is_python_exiting(frame):
            return  # an exception would only break off the clean-up; the watcher limits its time

        self._take_signals()
        try:
            if callable(handler):
                handler(number, frame)
            else:
                signal.signal(number, signal.SIG_IGN)  # a second one must not stop the clean-up
                raise SystemExit(128 + number)
        except SystemExit as end:
            self._code = _exit_code(end)
            raise

    def _take_signals(self) -> None:
        """Mark the pending signals as handled, so that the watcher's interrupt hits no later Java call."""
        with self._interrupting:
            with contextlib.suppress(BlockingIOError):
                self._pending.recv(4096)
            if self._is_interrupted and jpype.isJVMStarted():
                jpype.JClass("java.lang.Thread").interrupted()  # clears the flag, which `park` leaves set
            self._is_interrupted = False

    def _watch(self) -> None:
        while True:
            self._selector.select()
            end = real_time.monotonic() + _GRACE_SECONDS
            while number := self._pending_signal():
                late = real_time.monotonic() > end and self._handlers[number] in _DEFAULTS
                with self._watcher_in_java:
                    if not self._is_jvm_exiting and jpype.isJVMStarted():
                        self._interrupt_java(128 + number, late=late)
                    elif late:
                        os._exit(128 + number)

                if self._handlers[number] == signal.SIG_DFL and not _is_python_exiting():
                    # Python sleeps on if a signal came just before it began to wait, or came to another thread.
                    signal_main_thread(number)
                real_time.sleep(0.02)

    def _interrupt_java(self, code: int, *, late: bool) -> None:
        """Interrupt the main thread in Java, or end the process without it."""
        if self._is_exiting or (late and (_is_python_exiting() or self._main.getStackTrace())):
            self._exit_java(code)

        with self._interrupting:
            is_waiting = str(self._main.getState()) in {"WAITING", "TIMED_WAITING"}
            # The main thread may have handled the signal meanwhile, and now be waiting in its clean-up.
            if is_waiting and self._pending_signal() and not _is_python_exiting():
                self._main.interrupt()
                self._is_interrupted = True
        jpype.JClass("java.lang.Thread").detach()  # attached threads delay the JVM's end

    def _pending_signal(self) -> signal.Signals | None:
        """Return a signal that waits for the main thread, or None; drop those that the program handles itself."""
        try:
            numbers = self._pending.recv(4096, socket.MSG_PEEK)
        except BlockingIOError:
            return None

        for number in self._handlers:
            if number in numbers and signal.getsignal(number) == self._handle:
                return number
        with contextlib.suppress(BlockingIOError):  # the main thread may have taken them meanwhile
            self._pending.recv(len(numbers))
        return None

    def _end_python(self) -> None:
        """End the process now if a signal has ended the program and other threads may use Java.

        JPype would wait for some of these threads, and crash while others run.
        """
        if not jpype.isJVMStarted():  # as in a fork
            jpype.config.onexit = False  # JPype would shut it down again, with a warning
            return

        code = self._code
        if getattr(sys, "last_type", None) is KeyboardInterrupt:
            code = 128 + signal.SIGINT

        with self._watcher_in_java:  # or else the watcher could count as a thread of the program
            threads = jpype.JClass("java.lang.Thread").getAllStackTraces().keySet()
            self._is_exiting = True
            # Unless it has threads to wait for, JPype now destroys the JVM, and a call into that would crash.
            self._is_jvm_exiting = all(thread.isDaemon() or thread == self._main for thread in threads)

        if code is not None and any(self._is_program_thread(thread) for thread in threads):
            self._exit_java(code)

    def _is_program_thread(self, thread: Any) -> bool:
        """Return whether the program started a thread that the JVM knows, in Java or in Python."""
        if thread in self._initial_threads or thread.getThreadGroup() != self._main.getThreadGroup():
            return False
        if not thread.isDaemon() or thread.getStackTrace():
            return True
        # A daemon without Java frames is a Python thread. JPype attaches any thread that collects garbage, so it may
        # be the watcher. If the program has no other Python threads, it can be no other.
        return bool(set(threading.enumerate()) - {threading.main_thread(), self._watcher})

    def _exit_java(self, code: int) -> None:
        """End the process as a signal ends ``java``, even if threads are running."""
        for stream in sys.stdout, sys.stderr:
            with contextlib.suppress(AttributeError, OSError, ValueError):
                stream.flush()
        with contextlib.suppress(jpype.JClass("java.lang.IllegalStateException")):  # the JVM ends already
            jpype.JClass("java.lang.Runtime").getRuntime().removeShutdownHook(self._jpype_hook)
            jpype.JClass("java.lang.System").exit(code)

    def _restore_handlers(self) -> None:
        signal.set_wakeup_fd(-1)
        for number, handler in self._handlers.items():
            if signal.getsignal(number) == self._handle:
                signal.signal(number, handler)
