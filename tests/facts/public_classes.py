"""Compare the public classes and members of AWS's jar with those of ours."""

from __future__ import annotations

import subprocess
from collections import defaultdict
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass

from bridge.jvm import find_jdk, jar_path
from facts.fact import HERE
from support.short_lived import QUICK_START

_UNREADABLE = "?"
"""The only member of a class that ``ListClasses`` cannot load."""

Classes = Mapping[str, Set[str]]
"""The members of each class."""


class NotListed(Exception):
    """The classes of a jar cannot be listed; the message has the reason as a clause."""


@dataclass(frozen=True)
class Comparison:
    """The differences between two jars. Each is the name of a class, or ``CLASS: MEMBER`` if both have the class.

    Attributes:
        unreadable: classes of AWS's jar that need another jar, or a newer JDK.
        failure: the reason why nothing was compared, or empty.
    """

    only_aws: Sequence[str] = ()
    only_ours: Sequence[str] = ()
    unreadable: Sequence[str] = ()
    failure: str = ""

    @property
    def summary(self) -> str:
        """One sentence with the numbers."""
        if self.failure:
            return f"The public classes were not compared: {self.failure}."
        return (
            f"Public classes and members: {len(self.only_aws)} only in AWS's jar, "
            f"{len(self.only_ours)} only in hsmbridge's."
        )


def compare_with_ours(jar: str) -> Comparison:
    """Compare a jar with hsmbridge's. It runs no code of the jar, and needs no cluster."""
    try:
        theirs = list_classes(jar)
        ours = list_classes(str(jar_path()))
    except NotListed as failure:
        return Comparison(failure=str(failure))

    unreadable = {name for name, members in theirs.items() if _UNREADABLE in members}
    return Comparison(_surplus(theirs, ours, unreadable), _surplus(ours, theirs, unreadable), sorted(unreadable))


def list_classes(jar: str) -> Classes:
    """Return the public classes below ``com.amazonaws.cloudhsm``; raises NotListed if there are none."""
    command = [str(find_jdk() / "bin/java"), *QUICK_START, str(HERE / "workers/ListClasses.java"), jar]
    ran = subprocess.run(command, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise NotListed("the file cannot be read as a jar")

    classes = defaultdict[str, set[str]](set)
    for line in ran.stdout.splitlines():
        name, _, member = line.partition("\t")
        classes[name].add(member)
    if not classes:
        raise NotListed("the jar has no class of com.amazonaws.cloudhsm")
    return classes


def _surplus(one: Classes, other: Classes, ignored: Set[str]) -> list[str]:
    """Return what the first jar has and the second lacks."""
    found = []
    for name in sorted(one.keys() - ignored):
        if name in other:
            found += [f"{name}: {member}" for member in sorted(one[name] - other[name])]
        else:
            found.append(name)
    return found
