"""``typing.override``, which Python 3.11 lacks; loading ``typing_extensions`` for it would delay every command."""

import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, TypeVar

if sys.version_info >= (3, 12):
    from typing import override
elif TYPE_CHECKING:
    from typing_extensions import override
else:
    _Method = TypeVar("_Method", bound=Callable)

    def override(method: _Method) -> _Method:
        """Mark a method that implements or replaces one of a base class, which has its documentation."""
        return method


__all__ = ["override"]
