"""Recognise clusters, users, keys and aliases by their shape, because people merge and cut down outputs with jq."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

from bridge.twin.cluster import is_cluster
from bridge.twin.differences import Differences
from bridge.twin.nodes import Node
from bridge.twin.probe_results import MARK
from bridge.twin.transcripts import Failure

_LISTS = ("Clusters", "users", "matched_keys", "Aliases")
"""The fields in which the commands print their results."""

_AROUND_LISTS = (
    "data",
    "error_code",
    "total_key_count",
    "returned_key_count",
    "next_token",
    "NextToken",
    "NextMarker",
    "Truncated",
    "ResponseMetadata",
)

_KMS_KEY_FIELDS = {"Arn", "KeyId", "KeyState"}
"""Two of these make a KMS key. Answers such as that of ``get-public-key`` have only one."""

_LOGIN_FIELDS = {"username", "role"}


@dataclass
class Outputs:
    """What the files of a twin hold.

    Attributes:
        cluster_lists: each answer of ``describe-clusters``, also one without a cluster.
        pages: each answer of ``key list``. A key that stands alone has a page of its own.
        holders: the user into whose entry jq has put a key, by the ``id`` of the key's entry.
        probe_results: the results of the probe.
        key_files: the files with keys or certificates, which are not read yet.
        failures: the messages of commands that have failed.
        others: the outputs of commands that a twin has no use for.
        count: how many outputs were recognised.
    """

    clusters: list[Node] = field(default_factory=list)
    cluster_lists: list[Node] = field(default_factory=list)
    users: list[Node] = field(default_factory=list)
    pages: list[Node] = field(default_factory=list)
    holders: dict[int, Node] = field(default_factory=dict)
    kms_keys: list[Node] = field(default_factory=list)
    aliases: list[Node] = field(default_factory=list)
    probe_results: list[Node] = field(default_factory=list)
    key_files: list[Path] = field(default_factory=list)
    failures: list[Failure] = field(default_factory=list)
    others: list[Node] = field(default_factory=list)
    count: int = 0


class Collector:
    """Sorts JSON values into :class:`Outputs`."""

    def __init__(self, differences: Differences) -> None:
        self.outputs = Outputs()
        self._differences = differences

    def add(self, value: object) -> None:
        """Add all that a value holds, at any depth.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if a list has entries of a wrong type.
        """
        if isinstance(value, Failure):
            self.outputs.failures.append(value)
        elif isinstance(value, list):
            for each in value:
                self.add(each)
        elif isinstance(value, Node):
            self._add_object(value)

    def _add_object(self, node: Node) -> None:
        if MARK in node:
            self.outputs.probe_results.append(node)
            self.outputs.count += 1
        elif _is_answer(node):
            self._add_answer(node)
        elif not self._add_entry(node):
            self._add_wrapper(node)

    def _add_wrapper(self, node: Node) -> None:
        """Add an object in which jq has given names to outputs, such as ``{"cluster": …, "keys": …}``."""
        before = self.outputs.count
        self.add(list(node.values()))
        if self.outputs.count == before:
            self.outputs.others.append(node)
        else:
            self._differences.add_unknown(_plain_fields(node), ())

    def _add_answer(self, node: Node) -> None:
        """Add a command's answer. Merging may have put other answers, or the fields of a cluster, beside it."""
        if node.get("error_code", 0) not in (0, "0", None):
            self.outputs.failures.append(Failure(node.place("data"), str(node.get("data"))))
        else:
            self._add_data(node.get("data"))

        for name in _LISTS:
            self._add_list(node, name)

        rest = Node(node.start)
        rest.update((name, value) for name, value in node.items() if name not in (*_LISTS, *_AROUND_LISTS))
        if not self._add_entry(rest):
            self.add(list(rest.values()))
            self._differences.add_unknown(_plain_fields(rest), ())

    def _add_data(self, data: object) -> None:
        # Other commands print a user or a key too, even one that they have deleted.
        if not isinstance(data, Node) or _is_answer(data):
            self.add(data)
        elif data.keys() != _LOGIN_FIELDS:
            self.outputs.others.append(data)

    def _add_list(self, node: Node, name: str) -> None:
        if node.get(name) is None:
            return
        is_one_answer = isinstance(node[name], Node)
        if is_one_answer or any(map(_is_answer, node.children(name))):
            self.add(node[name])
            return

        self.outputs.count += 1
        if name == "matched_keys":
            self.outputs.pages.append(node)
        elif name == "users":
            self.outputs.users += [self._take_out_keys(user) for user in node[name]]
        elif name == "Aliases":
            self.outputs.aliases += node[name]
            if node.get("NextToken") or node.get("NextMarker"):
                self._differences.add(
                    "the aliases of a list's later pages are missing, unless another file has them",
                    node.start.file.name,
                )
        else:
            self.outputs.cluster_lists.append(node)
            self.outputs.clusters += [self._take_out_keys(cluster) for cluster in node[name]]

    def _add_entry(self, node: Node) -> bool:
        """Add an entry that stands outside its list, and return whether the object is one."""
        if "key-type" in node:
            self.outputs.pages.append(_page(_wrapped(node, "attributes", node)))
        elif "attributes" in node or "key-reference" in node:
            self.outputs.pages.append(_page(node))
        elif "username" in node:
            user = self._take_out_keys(node)
            self.outputs.users.append(user)
        elif "AliasName" in node:
            self.outputs.aliases.append(node)
        elif len(node.keys() & _KMS_KEY_FIELDS) > 1:
            self.outputs.kms_keys.append(node)
        elif is_cluster(node):
            cluster = self._take_out_keys(node)
            self.outputs.clusters.append(cluster)
        else:
            return False

        self.outputs.count += 1
        return True

    def _take_out_keys(self, entry: Node) -> Node:
        """Add the keys that jq has put into the entry of a user or a cluster, and return the entry without them."""
        rest = Node(entry.start)
        first_page = len(self.outputs.pages)
        for name, value in entry.items():
            if _has_keys(value):
                self.add(value)
            else:
                rest[name] = value

        if "username" in rest:
            for page in self.outputs.pages[first_page:]:
                self.outputs.holders.update((id(key), rest) for key in page["matched_keys"])
        return rest


def give_owners(keys: Iterable[Node], outputs: Outputs, differences: Differences) -> None:
    """Give keys without 'key-info' to the users in whose entries they stood.

    Remove repeated keys first: afterwards, one key in the entries of two users would look like two.
    """
    for key in keys:
        user = outputs.holders.get(id(key))
        if user is not None and key.get("key-info") is None:
            key["key-info"] = _wrapped(key, "key-owners", [user])
            differences.add("keys without 'key-info' belong to the first user under whom they stand", user["username"])


def _has_keys(value: object) -> bool:
    if isinstance(value, Node):
        # One of a key's names alone may be a field that AWS has added to users or clusters.
        is_key = "key-type" in value and "label" in value
        return is_key or "matched_keys" in value or any(map(_has_keys, value.values()))
    return isinstance(value, list) and any(map(_has_keys, value))


def _is_answer(node: Node) -> bool:
    return "error_code" in node or any(name in node for name in _LISTS)


def _plain_fields(node: Node) -> list[str]:
    return [name for name, value in node.items() if not isinstance(value, Node | list)]


def _page(key: Node) -> Node:
    return _wrapped(key, "matched_keys", [key])


def _wrapped(node: Node, name: str, value: object) -> Node:
    wrapper = Node(node.start)
    wrapper[name] = value
    return wrapper
