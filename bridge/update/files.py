"""Add the missing certificates to a home's keystore files, its trust store and its PEM file."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from bridge.client.machine_files import CERTIFICATE_FILES
from bridge.importing.certificates import Certificate
from bridge.importing.entries import unique_names
from bridge.pem import blocks
from bridge.quoting import for_shell, some_labels
from bridge.store.disk.private_files import replace_file
from bridge.system.path_checks import exists
from bridge.text import MAX_FILE_BYTES, file_bytes
from bridge.twin.home_files import in_pem
from bridge.twin.issuing import authority_of, private_by_label
from bridge.twin.keys import PlannedKey
from bridge.twin.keystore_file import has_password, keystore_file, trust_store
from bridge.twin.keystores import TEST_CA, Chains, further_keystores, keystores_of, password_of, roots_of
from bridge.twin.plan import Plan
from bridge.update.certificates import is_for
from bridge.update.changes import Changes
from bridge.update.stores import Store, open_store


class HomeFiles:
    """The files of a home that a plan asks for, as they were read at the start.

    ``keystores`` has them by their names; the first has all pairs. Each method raises ``OSError`` if the
    disk fails.
    """

    def __init__(self, home: Path, plan: Plan, passwords: Sequence[str], changes: Changes) -> None:
        """Read the files; see :func:`open_store` for ``passwords`` and errors."""
        self._home = home
        self._plan = plan
        self._changes = changes

        names = keystores_of(plan.keys, plan.trusted, plan.properties, is_twin=plan.is_twin)
        self.keystores = {name: self._open(name, passwords) for name in names}
        self._trust = self._open(CERTIFICATE_FILES["truststore"], passwords) if plan.properties.wants_files else None

    def _open(self, name: str, others: Sequence[str]) -> Store:
        password = password_of(name, self._plan.properties)
        store = open_store(self._home / name, password, others)
        if password and store.password != password:
            self._changes.differs(f"{name} has another password.", store.remedy)
        elif password and store.content and not has_password(store.content):
            self._changes.differs(f"{name} has no password.", store.remedy)
        return store

    def add(self, keys: Sequence[PlannedKey]) -> None:
        """Add the chains of keys. Each file is replaced in one step, and follows from those before it."""
        plan = self._plan
        certified = {each.key.label for each in plan.keys if each.is_certified}
        private = {label: each for label, each in private_by_label(keys).items() if label in certified}
        for name, chains in keystores_of(keys, plan.trusted, plan.properties, is_twin=plan.is_twin).items():
            self._compare(self.keystores[name], chains, private)
            self._add_to_keystore(self.keystores[name], chains)

        if self._trust:
            self._add_to_pem(self._add_to_trust_store(self._trust, keys))

    def _compare(self, store: Store, wanted: Chains, private: Mapping[str, PlannedKey]) -> None:
        name = store.path.name
        for alias, (leaf, *_) in store.chains.items():
            if alias in private and not is_for(leaf, private[alias]):
                options = f"-alias {for_shell(alias)} -keystore {for_shell(store.path)} -storetype CloudHSM"
                remedy = f"Run `hsmbridge keytool -delete {options}`, and update again."
                self._changes.differs(f"{name} has another key's certificate under {alias!r}.", remedy)
            elif alias in wanted and leaf != wanted[alias][0]:
                self._changes.differs(f"{name} has another certificate under {alias!r}.", store.remedy)

        # A further file is there so that a server cannot choose another pair.
        declared = further_keystores(self._plan.properties).get(name)
        if declared and (further := [alias for alias in store.chains if alias not in declared]):
            self._changes.differs(
                f"{name} also has {some_labels(further)}, which its line does not name.", store.remedy
            )

    def _add_to_keystore(self, store: Store, wanted: Chains) -> None:
        missing = {alias: chain for alias, chain in wanted.items() if alias not in store.chains}
        if missing or not store.content:
            self._write(store.path, keystore_file(missing, store.password, store.content), list(missing))

    def _add_to_trust_store(self, store: Store, keys: Sequence[PlannedKey]) -> Mapping[str, Certificate]:
        """Return by alias all certificates that it has then."""
        present = set(store.entries.trusted.values())
        roots = {root: alias for root, alias in roots_of(keys, self._plan.trusted).items() if root not in present}
        if not (roots or store.content):  # Java takes no empty trust store
            roots = {Certificate(authority_of(self._plan.properties, keys).certificate): TEST_CA}

        aliases = unique_names(roots.values(), others=map(str.lower, store.entries.chains))
        missing = dict(zip(aliases, roots, strict=True))
        if missing:
            self._write(store.path, trust_store(missing, store.password, store.content), aliases)
        return {**store.entries.trusted, **missing}

    def _add_to_pem(self, certificates: Mapping[str, Certificate]) -> None:
        path = self._home / CERTIFICATE_FILES["ca"]
        content = file_bytes(path, MAX_FILE_BYTES) if exists(path) else b""
        present = {block.content for block in blocks(content)}
        if missing := {alias: each for alias, each in certificates.items() if each.der not in present}:
            lines = content.removesuffix(b"\n") + b"\n" if content else b""
            self._write(path, lines + in_pem(missing.values()), list(missing))

    def _write(self, path: Path, content: bytes, names: Sequence[str]) -> None:
        is_new = not exists(path)
        replace_file(path.resolve(), content)
        self._changes.add("files", [path.name] if is_new else [])
        self._changes.add(path.name, names)
