"""Keep what a test has patched away from the parts of hsmbridge that run in the same process.

The pytest plugin imports this before any test, and so knows the libraries as they were. While hsmbridge works, they
have their original members again. Comparing all members takes milliseconds, so frequent calls compare only those that
hsmbridge's code names. The clock needs nothing here; see :mod:`bridge.system.real_time`.
"""

from __future__ import annotations

import builtins
import functools
import sys
from collections import defaultdict
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from importlib.machinery import SourceFileLoader
from itertools import chain, compress
from operator import call, is_, is_not, itemgetter
from threading import Lock, get_ident, main_thread
from types import CodeType, ModuleType
from typing import Any

_LIBRARIES = sys.stdlib_module_names | {"cryptography", "Cryptodome", "msgpack"}
_MISSING = object()
_IMMUTABLE_TYPE = 1 << 8  # Py_TPFLAGS_IMMUTABLETYPE

_originals: dict[int, tuple[object, dict[str, object]]] = {}  # a module or a class with its members, by its id
_modules: set[str] = set()  # those that have been looked at
_is_lifted = Lock()  # only the test's thread takes it

not_lifted: set[str] = set()
"""The patches that were in effect when the HSM failed, or while another thread than the test's used it."""

type _Patch = tuple[Any, str, object]  # the owner, the name and the original of a member that is replaced or deleted


def remember(names: Iterable[str]) -> None:
    """Take the members of these modules, and of their classes, for the originals. No test may have patched them."""
    for name in set(names) - _modules:
        _modules.add(name)
        if name.partition(".")[0] in _LIBRARIES and isinstance(module := sys.modules.get(name), ModuleType):
            classes = [each for each in vars(module).values() if isinstance(each, type)]
            for owner in (module, *(each for each in classes if not each.__flags__ & _IMMUTABLE_TYPE)):
                _originals.setdefault(id(owner), (owner, dict(vars(owner))))
        _watch.cache_clear()


class _Watch:
    """The members of libraries that hsmbridge's code names."""

    def __init__(self) -> None:
        named: defaultdict[int, dict[str, object]] = defaultdict(dict)
        for name, module in list(sys.modules.items()):
            if name.startswith("bridge."):
                for owner in _originals.keys() & map(id, [builtins, *vars(module).values()]):
                    named[owner] |= _replaceable(owner, _names_in_module(name))
        owners = [(_originals[owner][0], members) for owner, members in named.items() if members]

        self._members = [(owner, *member) for owner, members in owners for member in members.items()]
        self._namespaces = [vars(owner) for owner, _ in owners]
        # For only one name, itemgetter would return no tuple.
        self._getters = [itemgetter(*members, min(members)) for _, members in owners]
        self._values = list(self._values_in([members for _, members in owners]))

    def _values_in(self, namespaces: Iterable[Mapping[str, object]]) -> Iterator[object]:
        return chain.from_iterable(map(call, self._getters, namespaces, strict=True))

    def patches(self) -> list[_Patch]:
        """Return those that are patched."""
        with suppress(KeyError):
            # This runs for each call of the provider, so the loops are Python's own. A mock would record an `==`.
            if all(map(is_, self._values_in(self._namespaces), self._values, strict=True)):
                return []
        return [(owner, name, value) for owner, name, value in self._members if vars(owner).get(name) is not value]


_watch = functools.cache(_Watch)


@functools.cache
def _names_in_module(name: str) -> set[str]:
    code = SourceFileLoader(name, sys.modules[name].__file__ or "").get_code(name)
    return _names_in(code) if code else set()


def _names_in(code: CodeType) -> set[str]:
    return set(code.co_names).union(*(_names_in(each) for each in code.co_consts if isinstance(each, CodeType)))


def _replaceable(owner: int, names: set[str]) -> dict[str, object]:
    _, members = _originals[owner]
    return {name: members[name] for name in names & members.keys() if _is_replaceable(name, members[name])}


def _is_replaceable(name: str, value: object) -> bool:
    """Other members than functions, classes and texts are a module's own state, such as ``sys.stdout``."""
    return not name.startswith("_") and (callable(value) or isinstance(value, str | classmethod))


def _all_patches() -> list[_Patch]:
    """Return the patches of all members, except the hooks that pytest itself has set."""
    return [
        (owner, name, original)
        for owner, members in list(_originals.values())
        for name in compress(members, map(is_not, map(vars(owner).get, members), members.values(), strict=True))
        if _is_replaceable(name, original := members[name]) and not name.endswith(("hook", "set_trace"))
    ]


def note_patches(patches: Iterable[_Patch] | None = None) -> None:
    """Add some patches to :data:`not_lifted`; by default all that are in effect, and may have caused an error."""
    not_lifted.update(f"{owner.__name__}.{name}" for owner, name, _ in (_all_patches() if patches is None else patches))


def _active_pyfakefs() -> Any:
    """Return the ``Patcher`` of pyfakefs while it has replaced the file system; otherwise None."""
    module = sys.modules.get("pyfakefs.fake_filesystem_unittest")
    patcher = module and getattr(module.Patcher, "PATCHER", None)
    return patcher if getattr(patcher, "is_patching", False) else None


def require_real_files(work: str) -> None:
    """Refuse some work while pyfakefs has replaced the file system, in which the HSM would lose its findings.

    Raises:
        HsmError: ``ACTION_PROHIBITED``.
    """
    if _active_pyfakefs() is None:
        return

    from bridge.engine.errors import HsmError, ReturnCode

    raise HsmError(
        ReturnCode.ACTION_PROHIBITED,
        f"pyfakefs hides the HSM's files from {work}. Call fs.pause() before that, and fs.resume() afterwards.",
    )


@contextmanager
def unpatched(*, is_frequent: bool = True) -> Iterator[None]:
    """Lift the patches for a block, and pause pyfakefs.

    That holds for the whole process, so only the thread of the test may do it. Others add to :data:`not_lifted`.

    Raises:
        HsmError: in another thread, as :func:`require_real_files`.
    """
    with ExitStack() as undo:
        if get_ident() != main_thread().ident:
            require_real_files("other threads than the test's")
            note_patches(_watch().patches())
        elif not _is_lifted.locked():
            undo.enter_context(_is_lifted)
            if pyfakefs := _active_pyfakefs():
                pyfakefs.pause()
                undo.callback(pyfakefs.resume)
            _lift(undo, _watch().patches() if is_frequent else _all_patches())
            sys.meta_path.insert(0, finder := _BeforeImport(undo))
            undo.callback(sys.meta_path.remove, finder)

        try:
            yield
        except Exception:
            note_patches()
            raise


class _BeforeImport:
    """A module that is imported under a patch would keep it for good. A finder learns of that first."""

    def __init__(self, undo: ExitStack) -> None:
        self._waiting = [undo]

    def find_spec(self, *_: object) -> None:
        """Lift all patches for the rest of the block, and find nothing."""
        if self._waiting and get_ident() == main_thread().ident:
            _lift(undo := self._waiting.pop(), _all_patches())
            known = set(sys.modules)
            undo.callback(lambda: remember(sys.modules.keys() - known))


def _lift(undo: ExitStack, patches: Iterable[_Patch]) -> None:
    for owner, name, original in patches:
        undo.callback(_put, owner, name, vars(owner).get(name, _MISSING))
        _put(owner, name, original)


def _put(owner: object, name: str, value: object) -> None:
    if value is _MISSING:
        delattr(owner, name)
    else:
        setattr(owner, name, value)


def unpatched_call[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Run each call of a function in :func:`unpatched`."""

    @functools.wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> T:
        __tracebackhide__ = True  # --showlocals would print passwords
        with unpatched():
            return function(*arguments, **keywords)

    return call


def unpatched_fixture[**P, T](
    function: Callable[P, Iterator[T]],
) -> Callable[P, Generator[T]]:
    """Run the set-up and the teardown of a fixture in :func:`unpatched`, and leave the test its patches."""

    @functools.wraps(function)
    def fixture(*arguments: P.args, **keywords: P.kwargs) -> Generator[T]:
        __tracebackhide__ = True
        steps = function(*arguments, **keywords)
        with unpatched():
            value = next(steps)
        yield value
        with unpatched():
            next(steps, None)

    return fixture


remember(sys.modules)
