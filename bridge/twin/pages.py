"""Join the pages of ``key list`` of all users into one list of keys, and notice a missing page."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from bridge.twin.differences import Differences
from bridge.twin.limit import require_within_limit
from bridge.twin.nodes import INCONSISTENT, Node

_ANYBODY = ""
"""Stands for all crypto users, who see the public keys."""


@dataclass(frozen=True)
class _Page:
    """One answer of ``key list``.

    Attributes:
        viewers: the users who see each key, by its reference.
        returned: the number of keys that the command printed, even if jq has removed some.
        total: the number of keys that the user sees; None if the page does not say.
        token: where the next page begins; empty on the last one.
    """

    node: Node
    viewers: dict[object, set[str]]
    returned: int
    total: int | None
    token: str

    @property
    def is_whole(self) -> bool:
        """Whether the list has no other page."""
        return not self.token and self.returned >= (self.total or 0)

    @property
    def removed(self) -> int:
        """The number of keys that jq has taken out."""
        return max(self.returned - len(self.viewers), 0)

    @cached_property
    def listers(self) -> set[str]:
        """The users who may have made this list; empty if that may be anybody."""
        named = [users for users in self.viewers.values() if users != {_ANYBODY}]
        if named:
            return set.intersection(*named)
        return set()


def users_of(key: Node, field: str) -> list[Node]:
    """Return the entries of a key's ``key-owners`` or ``shared-users``; none if the HSMs disagree on them."""
    info = key.child("key-info")
    if info.get(field) == INCONSISTENT:
        return []
    return info.children(field)


def listed_keys(nodes: Sequence[Node], differences: Differences) -> list[Node]:
    """Return the keys of all pages, each once, in the order of their references if all have one.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a page is missing, a key is only in a list without ``--verbose``, or there are
            more keys than a twin takes.
    """
    lists = [node.children("matched_keys") for node in nodes]
    keys = _keys_by_reference([key for entries in lists for key in entries], differences)
    keys += _keys_without_reference(lists, keys, differences)

    pages = [_page(node, differences) for node in nodes if not _is_brief(node)]
    for total in {page.total for page in pages}:
        _require_all_pages([page for page in pages if page.total == total])

    if all(key.text("key-reference") for key in keys):
        # They are hexadecimal, and grow with each new key.
        keys.sort(key=lambda key: (len(key["key-reference"]), key["key-reference"].lower()))
    return keys


def _has_type(key: Node) -> bool:
    return key.child("attributes").get("key-type") is not None


def _is_brief(page: Node) -> bool:
    keys = page.children("matched_keys")
    return bool(keys) and not any(map(_has_type, keys))


def _keys_by_reference(entries: Sequence[Node], differences: Differences) -> list[Node]:
    """Return each key that has a reference once, from its most complete or else its last entry."""
    by_reference = defaultdict[str, list[Node]](list)
    for key in filter(_has_type, entries):
        reference = key.text("key-reference")
        if reference:
            _merge_entry(by_reference[reference], key, differences)

    for reference, known in by_reference.items():
        if len(known) > 1:
            differences.add("different keys with one reference all exist; they may be of several clusters", reference)

    for key in entries:
        if not _has_type(key) and key.text("key-reference") not in by_reference:
            raise key.error_at("The key has no 'key-type' in 'attributes': run `key list --verbose` as a crypto user.")
    return [key for known in by_reference.values() for key in known]


def _merge_entry(known: list[Node], key: Node, differences: Differences) -> None:
    """Add an entry to those with its reference. It replaces an earlier one of its key, unless that says as much."""
    for position, earlier in enumerate(known):
        if not _has_same_value(earlier, key):
            continue
        if earlier.covers(key):
            return

        if not key.covers(earlier):
            reference = key.text("key-reference")
            differences.add("keys that have changed between two lists are as in the last one", reference)
        known[position] = key
        return

    known.append(key)


def _check_value(key: Node) -> str:
    return str(key["attributes"].get("check-value") or "")


def _has_same_value(first: Node, second: Node) -> bool:
    """Return whether two entries with one reference are one key. Keys of two clusters may share a reference."""
    check_values = {_check_value(first), _check_value(second)} - {""}
    return first["attributes"]["key-type"] == second["attributes"]["key-type"] and len(check_values) < 2


def _keys_without_reference(
    lists: Sequence[list[Node]], others: Sequence[Node], differences: Differences
) -> list[Node]:
    """Return the keys whose reference was cut away, unless ``others`` or an earlier list have them.

    Equal entries in one list are different keys.
    """
    known = defaultdict[tuple[str, str], list[Node]](list)
    keys: list[Node] = []
    new = others
    for entries in lists:
        for key in new:
            label = str(key["attributes"].get("label"))
            # A later entry of this key may have lost its check value.
            for check_value in {_check_value(key), ""}:
                known[label, check_value].append(key)

        without_reference = [key for key in entries if not key.text("key-reference")]
        new = _new_keys(without_reference, known, differences)
        keys += new
        if new:
            # The early count has missed these keys if they are in several lists, and have no names that differ.
            require_within_limit(len(others) + len(keys), "keys", new[-1].start.file)
    return keys


def _new_keys(
    entries: Sequence[Node], known: Mapping[tuple[str, str], list[Node]], differences: Differences
) -> list[Node]:
    """Return the entries of a list that repeat no known key. ``known`` has the keys by label and check value."""
    repeated: set[int] = set()
    new = []
    for key in entries:
        label = str(key["attributes"].get("label"))
        candidates = known.get((label, _check_value(key)), [])
        earlier = next((each for each in candidates if id(each) not in repeated and each.covers(key)), None)
        if earlier is None:
            new.append(key)
            continue

        repeated.add(id(earlier))
        if not _check_value(key):
            differences.add("equal keys of several lists are one key, because they have no 'key-reference'", label)
    return new


def _page(node: Node, differences: Differences) -> _Page:
    keys = node.children("matched_keys")
    returned = node.number("returned_key_count") or len(keys)
    if returned > len(keys):
        differences.add("keys that were taken out of a list are missing", node.start.file.name)

    viewers: dict[object, set[str]] = {key.text("key-reference") or id(key): _viewers(key) for key in keys}
    total = node.number("total_key_count")
    token = str(node.get("next_token") or "")
    return _Page(node, viewers, returned, total, token)


def _viewers(key: Node) -> set[str]:
    users = users_of(key, "key-owners") + users_of(key, "shared-users")
    if not users or key.child("attributes").get("class") == "public-key":
        return {_ANYBODY}
    return {user.text("username").lower() for user in users}


def _require_all_pages(pages: Sequence[_Page]) -> None:
    """Refuse an incomplete list among pages with the same total, which may be of several users."""
    viewers = {reference: users for page in pages for reference, users in page.viewers.items()}
    seen = Counter(user for users in viewers.values() for user in users)
    public = seen.pop(_ANYBODY, 0)
    lasts = [page for page in pages if not page.token]
    filtered = [page for page in pages if page.removed and not page.is_whole]

    for page in pages:
        if page.is_whole:
            continue

        possible_listers = page.listers or set(seen)
        present = public + max((seen[user] for user in possible_listers), default=0)
        if present + _removed_keys(page, filtered) < (page.total or 0):
            raise _missing_page(page, present)

        # If jq has appended the other pages to the first, that still has its token.
        has_all = len(page.viewers) == page.total
        if page.token and not has_all and not any(_ends_list(last, page) for last in lasts):
            raise _missing_page(page, len(page.viewers))


def _removed_keys(page: _Page, filtered: Sequence[_Page]) -> int:
    """Return how many keys jq has taken out of the pages of a page's list. A page that stands twice counts once."""
    by_token = {other.token: other.removed for other in filtered if _may_be_one_list(page, other)}
    return sum(by_token.values())


def _may_be_one_list(first: _Page, second: _Page) -> bool:
    if not first.listers or not second.listers:
        return True
    return bool(first.listers & second.listers)


def _ends_list(last: _Page, page: _Page) -> bool:
    """Return whether a page without a token can end another page's list, or repeats that list in one piece."""
    if not last.is_whole or last.total is None:
        return _may_be_one_list(last, page)

    # All users see the public keys, so a page of them may be the beginning of anybody's list.
    is_same_user = len(page.listers) == 1 or last.node.start.file == page.node.start.file
    return is_same_user and page.viewers.keys() <= last.viewers.keys()


def _missing_page(page: _Page, present: int) -> Exception:
    field = "next_token" if page.token else "total_key_count"
    return page.node.error_at(
        f"A page of this list is missing; the files have {present} of its keys. "
        "List all at once with `--max-items 20000`. "
        "To do without the others, take 'total_key_count' and 'next_token' out.",
        field,
    )
