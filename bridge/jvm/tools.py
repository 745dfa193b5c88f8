"""Run keytool, jarsigner and other Java programs in a JVM of this process, with the provider registered."""

from __future__ import annotations

import gc
import itertools
import os
import re
import shlex
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple, NoReturn

import jpype

from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.engine import HsmError
from bridge.jvm.class_archive import ClassArchive, archive_for
from bridge.jvm.default_login import DefaultLogin
from bridge.jvm.host import Address, jar_path, register, start_jvm
from bridge.jvm.java_options import Command, Mode, parse, parse_jvm_options
from bridge.jvm.jdk import NoJdk, find_jdk, program, release
from bridge.jvm.keytool_output import KeytoolOutput
from bridge.jvm.launcher import call_main, load_main, show
from bridge.jvm.signals import jpype_shutdown_hook
from bridge.jvm.tool_advice import advise, warnings_of
from bridge.jvm.tool_call import HELP, NO_FILE, ToolCall, read_call
from bridge.jvm.tool_passwords import supply_passwords
from bridge.jvm.tool_remedies import Remedies
from bridge.locate.default_hsm import default_hsm
from bridge.store import Passphrase, default_home, passphrase_from_environment
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.processes import become
from bridge.text import decode_text, file_bytes

_MODULE = "com.amazonaws.cloudhsm.jce"
_COLLECTOR_OPTION = re.compile(r"-XX:(\+Use\w+GC\b|Flags=|VMOptionsFile=)")
_GENERATE_COMMANDS = {"-genkeypair", "-genkey", "-genseckey"}
_NO_KEYSTORE_OPTIONS = HELP | {"-printcert", "-printcertreq", "-printcrl", "-showinfo", "-version", "-cacerts"}
_STORE_TYPES = ("-storetype", "-srcstoretype", "-deststoretype")

Login = Callable[[], tuple[str, str] | None]
"""Prompts for a crypto user and password; returns None if there is nothing to ask."""


class Defaults(NamedTuple):
    """What the command ``hsmbridge`` adds to a call.

    Attributes:
        login: for a program that gives none.
        password_origin: where ``HSMBRIDGE_KEYSTORE_PASSWORD`` has its value from, for messages.
        program: ``hsmbridge`` with the options that have selected the HSM, for remedies.
    """

    login: DefaultLogin | None = None
    password_origin: str = KEYSTORE_PASSWORD
    program: str = "hsmbridge"


_NO_DEFAULTS = Defaults()


class _Job(NamedTuple):
    """A command line, as far as it can be read before the JVM starts."""

    command: Command
    logs_in: bool
    rules: Mapping[str, bool] = {}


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

    keytool generates keys with the first provider that has the algorithm, so ``-storetype CloudHSM`` puts the HSM
    first. ``daemon`` replaces ``home``: it checks that a daemon applies the rules, and returns its address.
    """
    job = _PARSERS[tool](arguments)
    try:
        if job is None or job.command.informational:
            # The JDK's own program prints its information, usage or error.
            become(program(find_jdk(), tool), arguments)

        command = job.command
        if command.dry_run:
            _start(command)
            load_main(command)
            _exit(0)

        hsms: Clusters | Address
        if daemon:
            hsms = daemon(job.rules)
        else:
            hsms = _open_clusters(home or default_hsm().home, passphrase)

        # Asked before the JVM starts, which ends the process on Ctrl-C and would leave the terminal without echo.
        credentials = login() if job.logs_in and not defaults.login else None
        archive = _start_with_archive(tool, arguments, command)
    except (HsmError, NoJdk) as error:
        _fail(f"hsmbridge: {error}")

    try:
        if credentials:
            _set_credentials(*credentials)
        is_first = False
        if tool != "java":
            is_first = _prepare_tool(read_call(tool, command.arguments), command, defaults)
        default_login = None if _has_login_property() else defaults.login
        register(hsms, job.rules, first=is_first, replaceable=tool == "java", default_login=default_login)

        # The keys of a large home stay in memory; checking them for garbage would pause the program.
        gc.freeze()
        code = _call_tool(tool, command)
    except HsmError as error:
        _warn(str(error))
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


def _prepare_tool(call: ToolCall, command: Command, defaults: Defaults) -> bool:
    """Add passwords and advice to a command, and return whether the HSM must be the first provider."""
    passwords = supply_passwords(call, defaults.password_origin)
    command.arguments[:0] = passwords.arguments
    for note in [*warnings_of(call), *passwords.notes]:
        _warn(note)

    file = "keys.p12" if call.keystore.file == NO_FILE else call.keystore.file
    advise(call, Remedies(defaults.program, file), passwords.if_unopened)
    return call.keystore.is_cloudhsm and call.command in _GENERATE_COMMANDS


def _call_tool(tool: str, command: Command) -> int:
    """Call the main method, and return the default exit code."""
    if tool == "java":
        return call_main(command)

    output = KeytoolOutput(command.arguments)
    command.arguments = output.arguments
    code = call_main(command)
    output.publish()
    return code


def _open_clusters(home: Path, passphrase: Passphrase) -> Clusters:
    return Clusters(Cluster(home, passphrase), clusters_from_environment(), beside=default_home())


def _parse_keytool(arguments: Sequence[str]) -> _Job | None:
    jvm_options, own = _split_jvm_options(arguments)
    words = {argument.lower() for argument in own}
    if not own or own[0] in HELP:
        return None

    rules = {}
    if _GENERATE_COMMANDS & words:
        extractable = "-Dhsmbridge.keytool.extractable=true" in jvm_options
        # If the HSM refuses, keytool makes a key in software and imports it, which must not succeed.
        rules = {"extractable": extractable, "imports": False, "unique_labels": True}
        _refuse_unwritable(own)
    with_keystore = not _NO_KEYSTORE_OPTIONS & words

    command = _tool_command("java.base/sun.security.tools.keytool.Main", jvm_options, own)
    return _Job(command, with_keystore and "cloudhsm" in _named_types(own), rules)


def _parse_jarsigner(arguments: Sequence[str]) -> _Job | None:
    jvm_options, own = _split_jvm_options(arguments)
    if not own or own[0] in HELP:
        return None
    signs = "-verify" not in {argument.lower() for argument in own}

    command = _tool_command("jdk.jartool/sun.security.tools.jarsigner.Main", jvm_options, own)
    return _Job(command, signs and "cloudhsm" in _named_types(own))


def _parse_java(arguments: Sequence[str]) -> _Job | None:
    try:
        command = parse(arguments, os.environ)
    except (ValueError, OSError):
        return None

    unreadable = command.mode is Mode.JAR and not os.access(command.program, os.R_OK)
    if command.informational or unreadable or not command.program:
        return None

    if (preset := os.environ.get("JDK_JAVA_OPTIONS")) is not None:
        print(f"NOTE: Picked up JDK_JAVA_OPTIONS: {preset}", file=sys.stderr, flush=True)
    if command.mode is Mode.MODULE:
        command.options.append(f"-Djdk.module.main={command.program.partition('/')[0]}")
    return _Job(command, logs_in=True)


_PARSERS = {"keytool": _parse_keytool, "jarsigner": _parse_jarsigner, "java": _parse_java}
"""The parser of each tool; it returns None if the JDK's own program can answer alone."""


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


def _remove_jpype_hook() -> None:
    try:
        jpype.JClass("java.lang.Runtime").getRuntime().removeShutdownHook(jpype_shutdown_hook())
    except (jpype.JException, jpype.JVMNotRunning):
        # After a signal, the JVM is ending the process already.
        time.sleep(5)
        raise


def _start_with_archive(tool: str, arguments: Sequence[str], command: Command) -> ClassArchive | None:
    """Start the JVM, and return the archive of its classes. A user's program has its own class path, and gets none."""
    jvm_options, _ = _split_jvm_options(arguments)
    archive = None if tool == "java" else archive_for(tool, find_jdk(), jvm_options)
    if archive is None:
        _start(command)
        return None

    command.options += archive.jvm_options()
    _start(command)
    if archive.listing.exists():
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

    _remove_jpype_hook()
    show(command)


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


def _named_types(arguments: Sequence[str]) -> list[str]:
    """Return the keystore types, in lower case, that the arguments and their ``-conf`` file name."""
    words = []
    for file in _values(arguments, "-conf"):
        words += _conf_words(Path(file))
    words += arguments

    return [value.lower() for option in _STORE_TYPES for value in _values(words, option)]


def _warn(text: str) -> None:
    with suppress(OSError):  # the tool ignores a closed stream too
        print(f"hsmbridge: {text}", file=sys.stderr, flush=True)


def _conf_words(file: Path) -> list[str]:
    """Return the words of a file of default options (keytool's ``-conf``)."""
    try:
        return shlex.split(decode_text(file_bytes(file)).replace("=", " "))
    except (OSError, ValueError):
        return []


def _values(arguments: Sequence[str], option: str) -> list[str]:
    return [value for name, value in itertools.pairwise(arguments) if name.lower() == option]


def _keystore_name(arguments: Sequence[str]) -> str | None:
    """Return the value of the last ``-keystore``, if there is one."""
    return next(reversed(_values(arguments, "-keystore")), None)


def _refuse_unwritable(arguments: Sequence[str]) -> None:
    """Refuse a keystore file that cannot be written, before a key is made for it; the message is keytool's."""
    name = _keystore_name(arguments)
    if name is None or name == "NONE":
        return

    folder = os.path.dirname(os.path.abspath(name))
    written = name if os.path.exists(name) else folder
    if os.access(written, os.W_OK):
        return

    reason = "No such file or directory"
    if os.path.isdir(folder):
        reason = "Permission denied"
    print(f"keytool error: java.io.FileNotFoundException: {name} ({reason})")
    raise SystemExit(1)


def _fail(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    raise SystemExit(1)
