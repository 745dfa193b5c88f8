"""Properties that are computed when they are first read."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from functools import cached_property as lazy_property
else:

    class lazy_property:  # noqa: N801 - a decorator
        """A property that is computed once and kept; two threads that read it first may both compute it.

        ``functools.cached_property`` of Python 3.11 has one lock for all instances, which a fork may inherit locked.
        """

        def __init__(self, compute):
            self._compute = compute
            self.__doc__ = compute.__doc__

        def __set_name__(self, owner, name):
            self._name = name

        def __get__(self, instance, owner):
            if instance is None:
                return self
            # From now on the instance's own attribute is found first.
            value = instance.__dict__[self._name] = self._compute(instance)
            return value


__all__ = ["lazy_property"]
