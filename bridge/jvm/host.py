"""Starts a JVM in this process and connects it with the HSM."""

from __future__ import annotations

import atexit
import locale
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import jpype

from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.engine import HsmError, ReturnCode
from bridge.jvm.java_options import expand_class_path
from bridge.jvm.jdk import find_jdk, library, readable_locale, release
from bridge.jvm.signals import disable_jvm_in_forks, handle_signals, refuse_lost_jvm
from bridge.locate.default_hsm import default_hsm
from bridge.store import default_home

_JAR = Path(__file__).with_name("hsmbridge.jar")

Address = tuple[str] | tuple[str, int]
"""Of a daemon: the path of its socket, or its host and port."""


def jar_path() -> Path:
    """Return the path of the provider's jar; raises ``FUNCTION_FAILED`` if it was not built."""
    if not _JAR.is_file():
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The provider's jar is missing at {_JAR}: in a checkout run `make`; else install hsmbridge again, "
            "with a JDK present.",
        )
    return _JAR


def start(
    home: Path | str | None = None,
    user: str | None = None,
    password: str | None = None,
    *,
    jvm_options: Sequence[str] = (),
    classpath: Sequence[Path | str] = (),
    clusters: Mapping[str, Path | str] | None = None,
) -> Any:
    """Start a JVM in this process, if none runs yet, and register the provider in it behind all others.

    Args:
        home: the HSM's folder; by default ``$HSMBRIDGE_HOME`` or the platform's folder for user data.
        user: crypto user to log in. Without it, ``HSM_USER`` and ``HSM_PASSWORD`` count, if set; with neither, the
            program logs in through the provider.
        password: the crypto user's.
        jvm_options: options of the JVM, such as ``-Xmx1g``.
        classpath: further jars and folders.
        clusters: homes by the identifier that a program gives in a ``CloudHsmProviderConfig``; by default those of
            ``$HSMBRIDGE_CLUSTERS``, and without that every identifier means ``home``.

    Returns:
        The registered ``com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider``. A second call returns the same, unless
        :func:`stop` was called before it.

    Raises:
        HsmError: as :func:`bridge.store.open_home`; ``FUNCTION_FAILED`` if the jar is missing or a JVM runs that
            does not have it on its class path; ``ACTION_PROHIBITED`` if this process serves another HSM or user, or
            other clusters, or has lost its JVM by a fork or a shutdown; ``ARGUMENTS_BAD`` if ``$HSMBRIDGE_CLUSTERS``
            cannot be read; ``PIN_INCORRECT`` or ``PIN_LOCKED`` if the login is refused.
        NoJdk: if there is no JDK.
    """
    refuse_lost_jvm()
    folder = Path(home) if home else default_hsm().home
    if jpype.isJVMStarted() and (registered := _registered()) is not None:
        _require_same(folder, user, clusters)
        return registered
    homes = clusters if clusters is not None else clusters_from_environment()
    hsms = Clusters(Cluster(folder), homes, beside=None if home else default_home())
    ensure_jvm(jvm_options, [str(entry) for entry in classpath])
    provider = register(hsms, {}, first=False, system_login=user is None, home=folder if home else None)
    if user is not None:
        try:
            _login(provider, user, password or "")
        except HsmError:
            jpype.JClass("java.security.Security").removeProvider(provider.getName())
            raise
    jpype.JException.__reduce__ = _without_java
    atexit.unregister(_end)
    atexit.register(_end)
    _started[:] = [_Start(folder.resolve(), user, clusters, hsms)]
    return provider


def stop() -> None:
    """Take the provider out of the JVM and close its HSM, so that :func:`start` can serve another one.

    The JVM stays, since a process cannot start a second one. Providers and keys that the program still has are useless.
    """
    while _started:
        started = _started.pop()
        if jpype.isJVMStarted():
            jpype.JClass("java.security.Security").removeProvider("CloudHSM")
        started.hsms.close()


def _end() -> None:
    """Stop Java's cleaner before Python ends."""
    if jpype.isJVMStarted():
        jpype.JClass("io.hsmbridge.engine.Janitor").close()


def ensure_jvm(options: Sequence[str] = (), classpath: Sequence[str] = ()) -> None:
    """Start a JVM in this process, if none runs yet; raises as :func:`start_jvm`, and in forks of one that has it."""
    refuse_lost_jvm()
    if not jpype.isJVMStarted():
        start_jvm(options, classpath, interrupt=False)
        handle_signals()
    disable_jvm_in_forks()


def start_jvm(options: Sequence[str], classpath: Sequence[str], *, interrupt: bool) -> None:
    """Start the JVM with the provider's jar in front of the program's class path.

    Each option is one string, as the JNI invocation interface takes them. With ``interrupt``, signals end the process
    as they end ``java``; otherwise they are Python's. Raises ``FUNCTION_FAILED`` without the jar, NoJdk without a JDK,
    and RuntimeError if the JVM refuses its options; it has said why on standard error.
    """
    jdk = find_jdk()
    # Newer JVMs would warn about JPype's native code.
    own = ["--enable-native-access=ALL-UNNAMED"] if release(jdk) >= 22 else []
    if not interrupt:
        own.append("-Xrs")
    # As much stack as Python counts on: with a JVM's usual 1 MiB, deeply nested JSON would crash the process.
    arguments, entries = ["-Xss8m", *options, *own], [str(jar_path()), *classpath]
    # Only while the JVM starts: programs in it see the user's own values.
    before = {name: os.environ[name] for name in readable_locale()}
    os.environ.update(readable_locale())
    try:
        _start_up(str(library(jdk)), arguments, entries)
    finally:
        os.environ.update(before)


def _start_up(jvm: str, options: Sequence[str], classpath: Sequence[str]) -> None:
    """Start the JVM so that the JDK's own loader has the class path, as with ``java``.

    ``jpype.startJVM`` gives a path that is not ASCII to a loader of its own, whose classes do not know where they came
    from. That is needed only for characters beyond U+FFFF, such as emoji, which the JDK's loader cannot read.
    """
    support = Path(jpype.__file__).resolve().parent.with_name("org.jpype.jar")
    path = os.pathsep.join([*expand_class_path(os.pathsep.join(classpath)), str(support)])
    # Without `interrupt`, JPype crashes: it calls Python in a thread that Python does not know.
    if path.isascii() or max(path) > "\uffff":
        jpype.startJVM(*options, jvmpath=jvm, classpath=classpath, interrupt=True)
        return
    pythons = locale.setlocale(locale.LC_ALL)
    encoded = tuple(map(os.fsencode, [*options, f"-Djava.class.path={path}"]))
    jpype._jpype.startup(os.fsencode(jvm), encoded, False, False, True, None)
    jpype._core.initializeResources()
    locale.setlocale(locale.LC_ALL, pythons)  # the JVM has set its own


class _Start(NamedTuple):
    """What :func:`start` was called with."""

    home: Path
    user: str | None
    clusters: Mapping[str, Path | str] | None
    hsms: Clusters


_started: list[_Start] = []


def _require_same(home: Path, user: str | None, clusters: Mapping[str, Path | str] | None) -> None:
    """Refuse another HSM, user or clusters than those that this process serves."""
    for started in _started:
        if (home.resolve(), user or started.user) != (started.home, started.user):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"This process serves {started.home} to user {started.user or 'of the environment'} already: "
                "use another process, or log in through a provider of your own.",
            )
        if clusters is not None and clusters != started.clusters:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"This process serves the clusters {', '.join(started.clusters or ()) or 'of the environment'} "
                "already: name all of them in the first call.",
            )


def register(
    hsms: Clusters | Address,
    rules: Mapping[str, bool],
    *,
    first: bool,
    system_login: bool = True,
    replaceable: bool = False,
    home: Path | None = None,
) -> Any:
    """Register the provider for the default HSM in the JVM that runs.

    Args:
        hsms: those of this process, or the daemon that has them.
        rules: of all sessions, see :data:`bridge.contract.requests.RULES`.
        first: whether the provider comes before all others, or after them.
        system_login: whether the provider logs in with HSM_USER and HSM_PASSWORD.
        replaceable: whether a provider that the program makes replaces this one.
        home: whose configuration file can switch the key availability check off; None for the default one.
    """
    try:
        hosted = jpype.JClass("io.hsmbridge.launcher.HostedProvider")
    except TypeError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "A JVM was started in this process without the provider: call bridge.jvm.start() before any other "
            f"code starts one, or start it with {jar_path()} on its class path.",
        ) from None
    # Imported here, because a module that names Java classes loads only while a JVM runs.
    from bridge.jvm.engine import JPypeHost

    jpype.JClass("io.hsmbridge.locate.Locator").hostHome = str(home or default_home())
    try:
        if isinstance(hsms, Clusters):
            jpype.JClass("io.hsmbridge.hosted.InProcess").install(JPypeHost(hsms, rules))
        else:
            jpype.JClass("io.hsmbridge.locate.HostDaemon").install(jpype.JClass("java.util.HashMap")(rules), *hsms)
        return hosted.register(first, system_login, replaceable)
    except jpype.JException as error:
        raise _refused(error) from None


def _registered() -> Any:
    return jpype.JClass("java.security.Security").getProvider("CloudHSM")


def _login(provider: Any, user: str, password: str) -> None:
    callbacks = jpype.JClass("javax.security.auth.callback.CallbackHandler")
    password_callback = jpype.JClass("javax.security.auth.callback.PasswordCallback")

    def handle(requests: Any) -> None:
        for request in requests:
            if isinstance(request, password_callback):
                request.setPassword(jpype.JString(f"{user}:{password}").toCharArray())

    try:
        provider.login(None, jpype.JProxy(callbacks, dict={"handle": handle}))
    except jpype.JException as error:
        raise _refused(error) from None


def _without_java(error: jpype.JException) -> tuple[object, ...]:
    """Pickle a Java exception as an HsmError with its class and message: a pool's own process may have no JVM."""
    return HsmError, (_refused(error).code, str(error))


def _refused(error: jpype.JException) -> HsmError:
    """Return the refusal that caused an exception of the provider."""
    cause: Any = error
    while cause is not None:
        if cause.getClass().getName() == "io.hsmbridge.engine.HsmException":
            return HsmError(ReturnCode(int(cause.code())), str(cause.getMessage()))
        cause = cause.getCause()
    return HsmError(ReturnCode.GENERAL_ERROR, str(error.getMessage() or error))
