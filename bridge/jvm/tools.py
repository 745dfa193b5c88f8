"""Run keytool, jarsigner and other Java programs in a JVM of this process, with the provider registered."""

from __future__ import annotations

import gc
import os
import re
import sys
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import NoReturn

import jpype

from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.engine import HsmError
from bridge.installation import jar_path
from bridge.jvm.class_archive import ClassArchive, archive_for
from bridge.jvm.host import Address, register, start_jvm
from bridge.jvm.java_options import Command, Mode, parse, parse_jvm_options
from bridge.jvm.jdk import NoJdk, find_jdk, program, release
from bridge.jvm.launcher import call_main, load_main, show
from bridge.jvm.signals import interrupts_in_python, jpype_shutdown_hook
from bridge.jvm.tool_advice import warn
from bridge.jvm.tool_call import asks_for_help, read_call
from bridge.jvm.tool_run import Defaults, ToolRun
from bridge.locate.default_hsm import default_hsm
from bridge.store import Passphrase, default_home, passphrase_from_environment
from bridge.system import real_time
from bridge.system.path_checks import exists
from bridge.system.processes import become

_MODULE = "com.amazonaws.cloudhsm.jce"
_COLLECTOR_OPTION = re.compile(r"-XX:(\+Use\w+GC\b|Flags=|VMOptionsFile=)")
_MAIN_CLASSES = {
    "keytool": "java.base/sun.security.tools.keytool.Main",
    "jarsigner": "jdk.jartool/sun.security.tools.jarsigner.Main",
}

Login = Callable[[], tuple[str, str] | None]
"""Prompts for a crypto user and password; returns None if there is nothing to ask."""

_NO_DEFAULTS = Defaults()


def run(
    tool: str,
    arguments: Sequence[str],
    passphrase: Passphrase = passphrase_from_environment,
    login: Login = lambda: None,
    home: Path | None = None,
    daemon: Callable[[Mapping[str, bool]], Address] | None = None,
    defaults: Defaults = _NO_DEFAULTS,
) -> NoReturn:
    """Run ``keytool``, ``jarsigner`` or ``java``, and end this process with its exit code.

    ``daemon`` replaces ``home``: it checks that a daemon applies the rules, and returns its address.
    """

    def connect(rules: Mapping[str, bool], logs_in: bool) -> tuple[Clusters | Address, tuple[str, str] | None]:
        hsms = daemon(rules) if daemon else _open_clusters(home or default_hsm().home, passphrase)
        return hsms, login() if logs_in and not defaults.login else None

    command = _parse_java(arguments) if tool == "java" else _parse_tool(tool, arguments)
    job = None
    archive = None
    try:
        if command is None or command.informational:
            # The JDK's own program prints its information, usage or error.
            become(program(find_jdk(), tool), arguments)

        if command.dry_run:
            _start(command)
            _take_over(command)
            load_main(command)
            _exit(0)

        if tool == "java":
            # Before the JVM starts, in which the program's agents already run.
            hsms, credentials = connect({}, logs_in=True)
            _start(command)
        else:
            # Only a JVM can read a tool's arguments as the tool does.
            jvm_options, _ = _split_jvm_options(arguments)
            archive = _start_with_archive(tool, jvm_options, command)
            job = ToolRun(read_call(tool, command.arguments), command, jvm_options, defaults)
            with interrupts_in_python():
                hsms, credentials = connect(job.rules, job.logs_in)
    except (HsmError, NoJdk) as error:
        _fail(f"hsmbridge: {error}")

    _take_over(command)
    try:
        if credentials:
            _set_credentials(*credentials)
        default_login = None if _has_login_property() else defaults.login
        if job:
            register(hsms, job.rules, first=job.is_hsm_first, default_login=default_login)
        else:
            register(hsms, {}, first=False, replaceable=True, default_login=default_login)

        # The keys of a large home stay in memory; checking them for garbage would pause the program.
        gc.freeze()
        code = job.call() if job else call_main(command)
    except HsmError as error:
        warn(str(error))
        code = 1

    if archive and code == 0:
        archive.note_success()

    # After a refusal too. If Python ended first, JPype would stop the JVM but, without its hook, think that it runs:
    # Python's last garbage collection would then call it, which aborts the process.
    _exit(code)


run_keytool = partial(run, "keytool")
run_jarsigner = partial(run, "jarsigner")
run_java = partial(run, "java")


def _set_credentials(user: str, password: str) -> None:
    # As properties, because programs that this one starts would see its environment.
    system = jpype.JClass("java.lang.System")
    system.setProperty("HSM_USER", user)
    system.setProperty("HSM_PASSWORD", password)


def _has_login_property() -> bool:
    system = jpype.JClass("java.lang.System")
    return any(system.getProperty(name) is not None for name in ("HSM_USER", "HSM_PASSWORD"))


def _open_clusters(home: Path, passphrase: Passphrase) -> Clusters:
    return Clusters(Cluster(home, passphrase), clusters_from_environment(), beside=default_home())


def _parse_tool(tool: str, arguments: Sequence[str]) -> Command | None:
    """Return None if the JDK's own program can answer alone."""
    jvm_options, own = _split_jvm_options(arguments)
    if asks_for_help(own):
        return None
    return _tool_command(_MAIN_CLASSES[tool], jvm_options, own)


def _parse_java(arguments: Sequence[str]) -> Command | None:
    """Return None if the JDK's own program can answer alone."""
    try:
        command = parse(arguments, os.environ)
    except ValueError, OSError:
        return None

    unreadable = command.mode is Mode.JAR and not os.access(command.program, os.R_OK)
    if command.informational or unreadable or not command.program:
        return None

    if (preset := os.environ.get("JDK_JAVA_OPTIONS")) is not None:
        print(f"NOTE: Picked up JDK_JAVA_OPTIONS: {preset}", file=sys.stderr, flush=True)
    if command.mode is Mode.MODULE:
        command.options.append(f"-Djdk.module.main={command.program.partition('/')[0]}")
    return command


def _tool_command(main_class: str, jvm_options: Sequence[str], arguments: Sequence[str]) -> Command:
    # Tools end before optimising pays off, and have a small heap. The user's options take precedence, but a JVM
    # refuses to start with two collectors.
    chosen = " ".join([*jvm_options, os.environ.get("JAVA_TOOL_OPTIONS", ""), os.environ.get("_JAVA_OPTIONS", "")])
    defaults = ["-XX:TieredStopAtLevel=1"]
    if not _COLLECTOR_OPTION.search(chosen):
        defaults.append("-XX:+UseSerialGC")

    try:
        command = parse_jvm_options([*defaults, *jvm_options])
    except ValueError as error:
        _fail(f"hsmbridge: The JVM's option {error}: give it with another -J.")

    command.mode = Mode.MODULE
    command.program = main_class
    command.arguments = list(arguments)
    return command


def _take_over(command: Command) -> None:
    """Let the JVM behave as that of ``java``. From here on, only :func:`_exit` may end the process."""
    try:
        jpype.JClass("java.lang.Runtime").getRuntime().removeShutdownHook(jpype_shutdown_hook())
    except jpype.JException, jpype.JVMNotRunning:
        # After a signal, the JVM is ending the process already.
        real_time.sleep(5)
        raise
    show(command)


def _start_with_archive(tool: str, jvm_options: Sequence[str], command: Command) -> ClassArchive | None:
    """Start the JVM, and return the archive of the tool's classes."""
    archive = archive_for(tool, find_jdk(), jvm_options)
    if archive is None:
        _start(command)
        return None

    command.options += archive.jvm_options()
    _start(command)
    if exists(archive.listing):
        # Left to the JVM, because a tool that fails ends the process at once.
        jpype.JClass("java.io.File")(str(archive.listing)).deleteOnExit()
    return archive


def _start(command: Command) -> None:
    if command.mode is Mode.SOURCE:
        launcher = "SourceLauncher" if release(find_jdk()) >= 22 else "Main"
        command.options.append("--add-modules=ALL-DEFAULT")
        command.arguments.insert(0, command.program)
        command.program = f"jdk.compiler/com.sun.tools.javac.launcher.{launcher}"

    # A Java string cannot hold undecodable bytes.
    command.arguments = [re.sub("[\ud800-\udfff]", "\ufffd", each) for each in command.arguments]
    line = " ".join([command.program, *command.arguments])
    # No --add-exports: JPype gets at internal classes without, and the JVM resolves its modules anew for each option.
    options = [*command.options, f"-Dsun.java.command={line}", "-Dsun.java.launcher=SUN_STANDARD"]
    _add_provider_module(options)

    try:
        start_jvm(options, command.classpath or (), interrupt=True)
    except (RuntimeError, OSError, ValueError) as error:
        if not _is_refused_by_jvm(error):
            print(f"hsmbridge: {error}", file=sys.stderr)
        _fail(
            "Error: Could not create the Java Virtual Machine.\n"
            "Error: A fatal exception has occurred. Program will exit."
        )


def _add_provider_module(options: list[str]) -> None:
    """Add the jar to the module path, if there is one: the program's module may require the provider's."""
    places = [place for place, option in enumerate(options) if option.startswith("--module-path=")]
    for place in places:
        options[place] += f"{os.pathsep}{jar_path()}"
    if places:
        options.append(f"--add-modules={_MODULE}")


def _is_refused_by_jvm(error: Exception) -> bool:
    """Return whether the JVM has printed which option it refuses. JPype tells this only by its text."""
    return str(error) == "Unable to start JVM"


def _exit(code: int) -> NoReturn:
    """Exit as ``java`` does: wait for all non-daemon threads, then run the shutdown hooks."""
    current = jpype.JClass("java.lang.Thread").currentThread()
    threads = jpype.JClass("java.lang.Thread").getAllStackTraces
    while alive := [thread for thread in threads().keySet() if not thread.isDaemon() and not thread.equals(current)]:
        for thread in alive:
            thread.join()
    jpype.JClass("java.lang.System").exit(code)
    raise AssertionError("System.exit returned")


def _split_jvm_options(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the ``-J`` options without that prefix, and the tool's own arguments."""
    jvm_options = [argument.removeprefix("-J") for argument in arguments if argument.startswith("-J")]
    own = [argument for argument in arguments if not argument.startswith("-J")]
    return jvm_options, own


def _fail(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    raise SystemExit(1)
