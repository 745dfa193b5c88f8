"""Every exception of the package can be pickled, as ``multiprocessing`` requires."""

import copy
import importlib
import inspect
import pickle
import pkgutil
from pathlib import Path

import bridge
from bridge.aws.kms.xks_client import _UNREACHABLE
from bridge.engine import ReturnCode

SAMPLES = {
    "Context | None": None,
    "ReturnCode": ReturnCode.PIN_INCORRECT,
    "str": "a text",
    "str | None": "another text",
    "int": 403,
    "Path": Path("home"),
    "Path | None": Path("ca.crt"),
    "Mapping[str, str]": {"a fault": "a member"},
    "_Failure": _UNREACHABLE,
}
"""Arguments of constructors, by their annotations."""


def exceptions() -> set[type[BaseException]]:
    """Return the classes of all modules."""
    names = [found.name for found in pkgutil.walk_packages(bridge.__path__, "bridge.")]
    # The PKCS#11 modules and the OpenSSL engine are shared libraries, but none for Python.
    unloadable = ("__main__", "_pkcs11", "_openssl_engine", "system.windows")
    modules = [importlib.import_module(name) for name in names if not name.endswith(unloadable)]
    kinds = {kind for module in modules for kind in vars(module).values() if isinstance(kind, type)}
    return {kind for kind in kinds if issubclass(kind, BaseException) and kind.__module__.startswith("bridge.")}


def test_exceptions_survive_pickling_and_copying():
    kinds = exceptions()
    assert {"HsmError", "NotActivated", "NoJdk", "InvalidInput"} <= {kind.__name__ for kind in kinds}
    for kind in kinds:
        annotations = inspect.get_annotations(kind.__init__) if inspect.isfunction(kind.__init__) else {"text": "str"}
        keywords = getattr(kind.__init__, "__kwdefaults__", None) or {}
        error = kind(
            *(SAMPLES[annotation] for name, annotation in annotations.items() if name not in ("return", *keywords))
        )
        error.add_note("a note")
        for again in pickle.loads(pickle.dumps(error)), copy.copy(error):  # noqa: S301 - our own bytes
            assert type(again) is kind
            assert again.args == error.args
            assert vars(again) == vars(error)
