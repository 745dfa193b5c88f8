"""The steps of the JDK's ``java`` launcher: print the version and settings, and call ``main``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import jpype

from bridge.jvm.java_options import Command
from bridge.jvm.signals import private_value

_UNIT_BYTES = {"k": 1024, "m": 1024**2, "g": 1024**3, "t": 1024**4}


def show(command: Command) -> None:
    """Print the settings and the version, if the command asks for them."""
    if command.settings:
        sizes = (jpype.JLong(_size(name, command.options)) for name in ("-Xms", "-Xmx", "-Xss"))
        _call_static("sun.launcher.LauncherHelper", "showSettings", True, command.settings, *sizes)
    if command.version:
        _call_static("java.lang.VersionProps", "print", command.version == "-showversion")


def load_main(command: Command) -> Any:
    """Load the main class; if it cannot run, the JDK prints the reason and exits."""
    return jpype.JClass("sun.launcher.LauncherHelper").checkAndLoadMain(True, int(command.mode), command.program)


def call_main(command: Command) -> int:
    """Call the main method and return the default exit code."""
    try:
        _run(load_main(command), jpype.JString[:](command.arguments))
    except jpype.JException as error:
        thread = jpype.JClass("java.lang.Thread").currentThread()
        thread.getUncaughtExceptionHandler().uncaughtException(thread, error)
        return 1
    return 0


def _run(main_class: Any, arguments: Any) -> None:
    """Call ``main``; since JDK 21 it can be an instance method, and have no parameter (JEP 512)."""
    method = _find_main(main_class, arguments.getClass())
    parameters = []
    if method.getParameterCount():
        parameters.append(arguments)

    if not jpype.JClass("java.lang.reflect.Modifier").isStatic(method.getModifiers()):
        instance = _call(main_class.getDeclaredConstructor())
        parameters.insert(0, instance)
    elif method.getDeclaringClass() != main_class:
        main_class.forName(main_class.getName(), True, main_class.getClassLoader())  # initialises it
    elif parameters and str(method).startswith("public ") and _is_complete(main_class):
        jpype.JClass(main_class).main(arguments)  # the only way that adds no line to stack traces
        return
    _call(method, *parameters)


def _find_main(main_class: Any, string_array: object) -> Any:
    feature = int(jpype.JClass("java.lang.Runtime").version().feature())
    if feature < 21:
        return main_class.getMethod("main", string_array)
    if feature == 21:
        return jpype.JClass("jdk.internal.misc.MainMethodFinder").findMainMethod(main_class)
    return jpype.JClass("jdk.internal.misc.MethodFinder").findMainMethod(main_class)


def _is_complete(main_class: Any) -> bool:
    """Return whether all types that a class's members mention exist; JPype needs them, and ``java`` does not."""
    try:
        main_class.getDeclaredFields()
        main_class.getDeclaredMethods()
        main_class.getDeclaredConstructors()
    except jpype.JClass("java.lang.LinkageError"):
        return False
    return True


def _call_static(owner: str, name: str, *arguments: object) -> None:
    methods = jpype.JClass("java.lang.Class").forName(owner).getDeclaredMethods()
    method = next(each for each in methods if each.getName() == name and each.getParameterCount() == len(arguments))
    _call(method, *arguments)


def _call(member: Any, *arguments: object) -> Any:
    """Call a method or a constructor, even a private one."""
    lookup = private_value("java.lang.invoke.MethodHandles$Lookup", "IMPL_LOOKUP")
    if isinstance(member, jpype.JClass("java.lang.reflect.Method")):
        handle = lookup.unreflect(member)
    else:
        handle = lookup.unreflectConstructor(member)
    return handle.asFixedArity().invokeWithArguments(jpype.JObject[:](arguments))


def _size(option: str, options: Sequence[str]) -> int:
    """Return the bytes of a valid option such as ``-Xmx1g``; 0 if it is not given."""
    given = [each for each in options if each.startswith(option)]
    if not given:
        return 0

    size = given[-1].removeprefix(option).lower()
    base = 16 if "x" in size else 10
    return int(size.rstrip("kmgt"), base) * _UNIT_BYTES.get(size[-1], 1)
