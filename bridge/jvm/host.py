"""Start a JVM in this process and register the provider in it."""

from __future__ import annotations

import atexit
import locale
import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import jpype

from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.contract.release import PROTOCOL, mismatch
from bridge.engine import HsmError, ReturnCode
from bridge.installation import jar_path
from bridge.jvm.class_path import extend_class_path
from bridge.jvm.default_login import DefaultLogin
from bridge.jvm.java_options import expand_class_path
from bridge.jvm.jdk import find_jdk, library, native_encoding, readable_locale, release
from bridge.jvm.signals import disable_jvm_in_forks, handle_signals, jpype_loader, refuse_lost_jvm
from bridge.locate.default_hsm import default_hsm
from bridge.store import default_home

Address = tuple[str] | tuple[str, int]
"""The path of a daemon's socket, or its host and port."""


def start(
    home: Path | str | None = None,
    user: str | None = None,
    password: str | None = None,
    *,
    jvm_options: Sequence[str] = (),
    classpath: Sequence[Path | str] = (),
    clusters: Mapping[str, Path | str] | None = None,
) -> Any:
    """Start a JVM in this process unless one runs, register the provider after all others, and return the provider.

    A second call returns the same provider, unless :func:`stop` was called in between. Ctrl-C and SIGTERM run your
    clean-up code even during a Java call, and end the process within five seconds.

    If several Python threads will call a Java method, call it once before you start them. JPype 1.8 can crash in
    ``JPHintsConversion::matches`` if one thread needs a Java class that another is still preparing for Python.
    Threads that run Java code need no such call.

    Example:
        import jpype
        from bridge.jvm import start

        provider = start()
        keys = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM", provider)
        keys.load(None, None)
        print(list(keys.aliases()))

    Args:
        home: the home; by default the one that ``hsmbridge status`` shows.
        user: the crypto user to log in; by default ``HSM_USER`` with ``HSM_PASSWORD``, or else the program logs in.
        password: that user's password.
        jvm_options: such as ``-Xmx1g``.
        classpath: further jars and folders.
        clusters: homes by the identifier in a ``CloudHsmProviderConfig``; by default ``$HSMBRIDGE_CLUSTERS``.

    Raises:
        HsmError: as :func:`bridge.store.open_home`; ``FUNCTION_FAILED`` if the jar is missing, or a running JVM has
            AWS's jar or one of another release; ``ACTION_PROHIBITED`` if this process serves another HSM, user or
            clusters, or has lost its JVM by a fork or a shutdown; ``PIN_INCORRECT`` or ``PIN_LOCKED`` if the login is
            refused.
        NoJdk: if there is no JDK.
    """
    refuse_lost_jvm()
    named_home = Path(home) if home else None
    folder = named_home or default_hsm().home
    is_provisional = False
    if user is None and loans and loans[-1].home == folder.resolve():
        # The JVM has the variables of its start, and not those of this test.
        user = os.environ.get("HSM_USER")
        password = os.environ.get("HSM_PASSWORD")
        is_provisional = bool(user) and user == os.environ.get("HSMBRIDGE_FIXTURE_USER")

    _end_loan_without_provider()
    if jpype.isJVMStarted():
        provider = jpype.JClass("java.security.Security").getProvider("CloudHSM")
        if provider is not None:
            _require_same(folder, user, clusters)
            return provider

    homes = clusters
    if homes is None:
        homes = clusters_from_environment()
    main_cluster = Cluster(folder)
    beside = None if named_home else default_home()
    hsms = Clusters(main_cluster, homes, beside=beside)

    ensure_jvm(jvm_options, [str(entry) for entry in classpath])
    _end_loan_without_provider()  # one may have begun with the JVM
    prepare_jvm(classpath)
    hosted = register(hsms, {}, first=False, system_login=user is None, home=named_home)
    provider = hosted.provider()
    if user is not None:
        try:
            _login(provider, user, password or "")
        except HsmError:
            jpype.JClass("java.security.Security").removeProvider(provider.getName())
            raise
    if is_provisional:
        hosted.makeLoginProvisional()

    _running[:] = [Served(folder.resolve(), user, clusters, hsms.close, is_named=named_home is not None)]
    return provider


def stop() -> None:
    """Remove the provider and close its HSM, so that :func:`start` can serve another one.

    The JVM stays, since a process cannot start a second one. Existing providers and keys stop working.
    """
    if loans:
        loans[-1].close()
        return

    while _running:
        running = _running.pop()
        if jpype.isJVMStarted():
            jpype.JClass("java.security.Security").removeProvider("CloudHSM")
        running.close()


def prepare_jvm(classpath: Sequence[Path | str]) -> None:
    """Prepare the running JVM for the provider, whoever has started it, and add jars and folders.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if the jar is missing, or AWS's jar or one of another release comes before it.
    """
    extend_class_path([str(entry) for entry in (jar_path(), *classpath)])

    # Not `JClass`, which would run the static initializer of AWS's class.
    provider = jpype_loader().loadClass("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")
    if not jpype_loader().loadClass("io.hsmbridge.software.OwnProvider").isAssignableFrom(provider):
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "The JVM of this process has AWS's CloudHsmProvider, which would connect to a real cluster: "
            "take AWS's jar off the class path of jpype.startJVM().",
        )

    jar = jpype.JClass("io.hsmbridge.hosted.InProcess")
    if getattr(jar, "PROTOCOL", None) != PROTOCOL:
        remedy = "Take that jar off the class path of jpype.startJVM(), since hsmbridge adds its own"
        raise mismatch("the jar in its JVM", getattr(jar, "RELEASE", None), remedy)

    jpype.JException.__reduce__ = _pickle_exception
    atexit.unregister(_stop_cleaner)
    atexit.register(_stop_cleaner)


def _stop_cleaner() -> None:
    if jpype.isJVMStarted():
        jpype.JClass("io.hsmbridge.engine.Janitor").close()


def ensure_jvm(options: Sequence[str] = (), classpath: Sequence[str] = ()) -> None:
    """Start a JVM in this process unless one runs.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` after a fork or the JVM's end; ``FUNCTION_FAILED`` without the jar.
        NoJdk: if there is no JDK.
        RuntimeError: if the JVM refuses an option.
    """
    refuse_lost_jvm()
    if not jpype.isJVMStarted():
        start_jvm(options, classpath, interrupt=False)
        handle_signals()
    disable_jvm_in_forks()


def start_jvm(options: Sequence[str], classpath: Sequence[str], *, interrupt: bool) -> None:
    """Start the JVM with the provider's jar in front of the class path.

    With ``interrupt``, signals end the process as they end ``java``; otherwise Python handles them.

    Raises:
        HsmError: ``FUNCTION_FAILED`` without the jar.
        NoJdk: if there is no JDK.
        RuntimeError: if the JVM refuses an option. It prints why.
    """
    jdk = find_jdk()
    own = release_options(jdk)
    if not interrupt:
        own.append("-Xrs")

    # As much stack as Python expects: with a JVM's usual 1 MiB, deeply nested JSON would crash the process.
    arguments = ["-Xss8m", *options, *own]
    entries = [str(jar_path()), *classpath]

    # Only while the JVM starts: programs in it see the user's own values.
    before = {name: os.environ[name] for name in readable_locale()}
    os.environ.update(readable_locale())
    try:
        _create_jvm(str(library(jdk)), arguments, entries)
    finally:
        os.environ.update(before)


def release_options(jdk: Path) -> list[str]:
    """Return the options that JPype needs with a JDK."""
    if release(jdk) >= 22:  # these would warn about its native code
        return ["--enable-native-access=ALL-UNNAMED"]
    return []


def jpype_jar() -> Path:
    """Return the jar that JPype adds to the end of the class path."""
    return Path(jpype.__file__).resolve().parent.with_name("org.jpype.jar")


def _create_jvm(jvm: str, options: Sequence[str], classpath: Sequence[str]) -> None:
    """Start the JVM so that the JDK's own loader has the class path, as with ``java``.

    ``jpype.startJVM`` gives a path that is not ASCII to a loader of its own, whose classes do not know where they came
    from. That is needed only for characters that the JDK's loader cannot read. It also passes all options in UTF-8,
    which a JVM on Windows misreads.
    """
    path = os.pathsep.join([*expand_class_path(os.pathsep.join(classpath)), str(jpype_jar())])
    native_options = tuple(map(_native, [*options, f"-Djava.class.path={path}"]))

    # Without `interrupt`, JPype crashes: it calls Python in a thread that is not registered with Python.
    is_same_in_utf_8 = all(_native(option) == option.encode(errors="replace") for option in options)
    if (path.isascii() and is_same_in_utf_8) or not _can_jdk_read(path):
        jpype.startJVM(*options, jvmpath=jvm, classpath=classpath, interrupt=True)
        return

    python_locale = locale.setlocale(locale.LC_ALL)
    jpype._jpype.startup(os.fsencode(jvm), native_options, False, False, True, None)
    jpype._core.initializeResources()
    locale.setlocale(locale.LC_ALL, python_locale)  # the JVM has set its own


def _native(option: str) -> bytes:
    """Encode an option of the JVM. As with ``java``, a character that the encoding lacks becomes a question mark."""
    try:
        return option.encode(native_encoding(), "surrogateescape")
    except UnicodeEncodeError:
        return option.encode(native_encoding(), "replace")


def _can_jdk_read(path: str) -> bool:
    """Return whether a class path has only characters of the JVM's encoding, and none beyond U+FFFF, such as emoji."""
    return max(path) <= "\uffff" and _native(path).decode(native_encoding(), "surrogateescape") == path


class Served(NamedTuple):
    """What this process serves to its JVM. ``is_named`` is false for the default home."""

    home: Path
    user: str | None
    clusters: Mapping[str, Path | str] | None
    close: Callable[[], None]
    is_named: bool = True


_running: list[Served] = []

loans: list[Served] = []
"""The test that has borrowed the JVM, if any. It has no user unless it has registered a provider."""


def served() -> Served | None:
    """Return what :func:`start` serves."""
    return next(iter(_running), None)


def _end_loan_without_provider() -> None:
    if loans and loans[-1].user is None:
        loans[-1].close()


def _require_same(home: Path, user: str | None, clusters: Mapping[str, Path | str] | None) -> None:
    for running in loans or _running:
        if (home.resolve(), user or running.user) != (running.home, running.user):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"This process serves {running.home} to user {running.user or 'of the environment'} already: "
                "use another process, or log in through a provider of your own.",
            )
        if clusters is not None and clusters != running.clusters:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"This process serves the clusters {', '.join(running.clusters or ()) or 'of the environment'} "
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
    default_login: DefaultLogin | None = None,
) -> Any:
    """Register the provider in the running JVM, for this process's HSMs or for a daemon.

    ``rules`` apply to all sessions. The configuration file of ``home`` can switch the availability check off.
    ``HostedProvider.register`` describes the flags; its result is returned.

    Raises:
        HsmError: the HSM's own code if it refuses the session or the login;
            ``GENERAL_ERROR`` if the provider fails otherwise.
    """
    hosted = jpype.JClass("io.hsmbridge.launcher.HostedProvider")

    # Imported here, because a module that names Java classes loads only while a JVM runs.
    from bridge.jvm.engine import JPypeHost

    jpype.JClass("io.hsmbridge.locate.Locator").hostHome = str(home or default_home())
    try:
        if isinstance(hsms, Clusters):
            jpype.JClass("io.hsmbridge.hosted.InProcess").install(JPypeHost(hsms, rules, default_login))
        else:
            jpype.JClass("io.hsmbridge.locate.HostDaemon").install(jpype.JClass("java.util.HashMap")(rules), *hsms)
        return hosted.register(first, system_login, replaceable)
    except jpype.JException as error:
        raise _hsm_error(error) from None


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
        raise _hsm_error(error) from None


def _pickle_exception(error: jpype.JException) -> tuple[object, ...]:
    """Pickle a Java exception as an HsmError with its class and message: a pool's own process may have no JVM."""
    return HsmError, (_hsm_error(error).code, str(error))


def _hsm_error(error: jpype.JException) -> HsmError:
    """Convert an exception of the provider to the HsmError that caused it."""
    cause: Any = error
    while cause is not None:
        if cause.getClass().getName() == "io.hsmbridge.engine.HsmException":
            return HsmError(ReturnCode(int(cause.code())), str(cause.getMessage()))
        cause = cause.getCause()
    return HsmError(ReturnCode.GENERAL_ERROR, str(error.getMessage() or error))
