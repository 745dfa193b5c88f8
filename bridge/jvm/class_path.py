"""Extend the class path of a JVM that other code has started."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Any

import jpype

from bridge.jvm.java_options import expand_class_path
from bridge.jvm.signals import jpype_loader, open_to_python

_IN_PROVIDER_JAR = "io/hsmbridge/hosted/Host.class"

_added: set[str] = set()


def extend_class_path(entries: Sequence[str]) -> None:
    """Add jars, folders and ``FOLDER/*``. A missing one is left out, so that a later call can add it."""
    at_start = str(jpype.JClass("java.lang.System").getProperty("java.class.path")).split(os.pathsep)
    known = {*map(os.path.abspath, at_start), *_added}
    paths = map(os.path.abspath, expand_class_path(os.pathsep.join(entries)))
    system_loader = jpype.JClass("java.lang.ClassLoader").getSystemClassLoader()

    for path in paths:
        if path in known or not os.path.exists(path):
            continue

        # The system's loader cannot see what `jpype.addClassPath` has added, and would load the provider again.
        if _sees_provider(system_loader) or not _sees_provider(jpype_loader()):
            _append(system_loader, path)
        jpype.addClassPath(path)
        _added.add(path)


def _sees_provider(loader: Any) -> bool:
    return loader.getResource(_IN_PROVIDER_JAR) is not None


def _append(loader: Any, path: str) -> None:
    """Call the method that the Javadoc of ``Instrumentation.appendToSystemClassLoaderSearch`` asks of the loader."""
    open_to_python(loader.getClass())
    for method in loader.getClass().getDeclaredMethods():
        if method.getName() == "appendToClassPathForInstrumentation":
            method.setAccessible(True)
            method.invoke(loader, path)
