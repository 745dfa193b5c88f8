"""The HSMs that KMS is logged in to, with their keys: one for each region, and the clusters of custom key stores."""

from __future__ import annotations

import threading
from collections.abc import Mapping
from contextlib import closing
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any

from bridge.aws.cloudhsm import Homes
from bridge.aws.kms.xks_client import Proxy
from bridge.aws.kms.key_specs import SYMMETRIC, BackingKey, Spec, uses_of
from bridge.aws.records import Record
from bridge.aws.service_interface import Call
from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode, Role, Session, SessionRules
from bridge.engine.settings import PROFILES, HsmType, Profile
from bridge.store import Passphrase, create_home
from bridge.store.home import SERVICE
from bridge.store.seal import Sealer
from bridge.store.sqlite import DATABASE

KMSUSER = "kmsuser"
"""The crypto user of a customer's cluster that KMS is."""

_SERVICE = "kms"
_MOST_KEYS = 200_000
"""An account has at most 100,000 KMS keys in a region, and a pair is two keys."""

_LARGE: Mapping[HsmType, Profile] = {
    name: replace(profile, keys=_MOST_KEYS, asymmetric_keys=_MOST_KEYS, key_bans={})
    for name, profile in PROFILES.items()
}

_RULES = SessionRules(min_hsms=1, repeats=True, internal=True)


class Backing:
    """A cluster to which KMS is logged in; any thread may use it.

    All methods raise HsmError as those of :class:`bridge.engine.Session` that they use.
    """

    def __init__(
        self, home: Path, passphrase: Passphrase, user: str, password: bytes, profiles: Any = PROFILES
    ) -> None:
        self._cluster = Cluster(home, passphrase, profiles=profiles)
        self.session = self._cluster.open_session(_RULES)
        self._handles: dict[tuple[str, ObjectClass], int] = {}
        try:
            self.session.login(Role.CRYPTO_USER, user, password)
        except BaseException:
            self.close()
            raise

    def generate(self, spec: Spec, usage: str, key: BackingKey) -> None:
        """Make a key, which never leaves the HSM."""
        public, private = uses_of(usage)
        public = {**key.names(), **public, **spec.template}
        if spec.is_pair:
            self.session.generate_key_pair(spec.generation, public, {**key.names(), **private})
        else:
            self.session.generate_key(spec.generation, {**public, **private})

    def use(self, operation: str, key: BackingKey, kind: ObjectClass, *arguments: Any) -> Any:
        """Carry out an operation of :class:`bridge.engine.Session`, with the handle of a key and then the arguments."""
        try:
            return getattr(self.session, operation)(self._handle(key, kind), *arguments)
        except HsmError as error:
            if error.code is ReturnCode.OBJECT_HANDLE_INVALID:
                self._handles.pop((key.identifier, kind), None)
            raise

    def _handle(self, key: BackingKey, kind: ObjectClass) -> int:
        handle = self._handles.get((key.identifier, kind))
        if handle is None:
            found = self.session.find({**key.names(), Attribute.CLASS: kind})
            if not found:
                raise HsmError(
                    ReturnCode.OBJECT_HANDLE_INVALID,
                    f"There is no key with the label {key.label} and the ID 0x{key.identifier} in the cluster.",
                )
            handle = self._handles[key.identifier, kind] = found[0]
        return handle

    def has(self, key: BackingKey) -> bool:
        """Tell whether the cluster has a key."""
        return bool(self.session.find(key.names()))

    def public_key(self, key: BackingKey) -> bytes:
        """Return the public key of a pair, a SubjectPublicKeyInfo."""
        return public_key(self.session, self._handle(key, ObjectClass.PUBLIC_KEY))

    def allow_agreement(self, admin_password: bytes) -> None:
        """Let ECDH return the shared secret itself, as KMS does, if the HSM does not do so yet."""
        if not self.session.settings.ecdh_without_kdf:
            with closing(self._cluster.open_session(_RULES)) as admin:
                admin.login(Role.ADMIN, "admin", admin_password)
                admin.configure(ecdh_without_kdf=True)

    def destroy(self, key: BackingKey) -> None:
        """Destroy a key, and both halves of a pair."""
        for handle in self.session.find(key.names()):
            self.session.destroy(handle)
        for kind in ObjectClass:
            self._handles.pop((key.identifier, kind), None)

    def close(self) -> None:
        """Log out."""
        self.session.close()
        self._cluster.close()


def kind_of(spec: str, *, public: bool = False) -> ObjectClass:
    """Return the class of the key that does the work for a spec; of a pair the public half or the private one."""
    if spec == SYMMETRIC or spec.startswith("HMAC"):
        return ObjectClass.SECRET_KEY
    return ObjectClass.PUBLIC_KEY if public else ObjectClass.PRIVATE_KEY


def public_key(session: Session, handle: int) -> bytes:
    """Return the public key of a pair, a SubjectPublicKeyInfo, by the handle of either half."""
    value = session.attributes(handle)[Attribute.PUBLIC_KEY_INFO]
    if not isinstance(value, bytes):
        raise AssertionError("a public key has bytes")
    return value


class Hsms:
    """Each is opened when it is first needed."""

    def __init__(self, clusters: Homes) -> None:
        """Take the customers' clusters, beside which there is one for each region."""
        self._folder = clusters.home / SERVICE / _SERVICE
        self._clusters = clusters
        self._passphrase = clusters.passphrase
        self._lock = threading.Lock()
        self.opened: dict[str, Backing] = {}
        self._locked_out: dict[str, HsmError] = {}

    @cached_property
    def _sealer(self) -> Sealer:
        return Sealer(self._clusters.secret(self._folder), _SERVICE.encode())

    def seal(self, store: str, password: bytes) -> str:
        """Encrypt the password that KMS has in the cluster of a custom key store."""
        return self._sealer.seal(store.encode(), 0, b"", password).hex()

    def unseal(self, store: str, sealed: str) -> bytes:
        """Return such a password."""
        return self._sealer.open(store.encode(), 0, b"", bytes.fromhex(sealed))

    def of_region(self, region: str) -> Backing:
        """Return the HSM of a region; the first call makes it."""
        found = self.opened.get(region)
        if found is not None:
            return found
        with self._lock:
            if region not in self.opened:
                home = self._folder / region
                admin, own = (self._sealer.derive(f"{name} {region}".encode()).hex()[:32].encode() for name in "ac")
                if not (home / DATABASE).exists():
                    create_home(
                        home,
                        admin_password=admin,
                        user=_SERVICE,
                        password=own,
                        passphrase=self._passphrase(),
                        random_passwords=True,
                    )
                opened = Backing(home, self._passphrase, _SERVICE, own, _LARGE)
                opened.allow_agreement(admin)
                self.opened[region] = opened
            return self.opened[region]

    def of_store(self, store: Record) -> Backing:
        """Return the cluster of a connected custom key store; raises HsmError as :meth:`log_in`."""
        name = store["CustomKeyStoreId"]
        found = self.opened.get(name)
        if found is not None:
            if self._clusters.folder(store["CloudHsmClusterId"]).exists():
                return found
            # What was open when the last HSM was deleted would go on.
            self.let_go(name, found)
        with self._lock:
            if name in self._locked_out:
                raise self._locked_out[name]
            if name not in self.opened:
                try:
                    self.opened[name] = self.log_in(store)
                except HsmError as error:
                    if error.code in (ReturnCode.PIN_INCORRECT, ReturnCode.PIN_LOCKED):
                        # Trying again and again would lock the account.
                        self._locked_out[name] = error
                    raise
            return self.opened[name]

    def log_in(self, store: Record, member: str = "_password") -> Backing:
        """Log in to the cluster of a store, with the password that a member of its record has; raises HsmError."""
        cluster = store["CloudHsmClusterId"]
        home = self._clusters.folder(cluster)
        if not home.exists():
            raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"{cluster} has no HSM: create one.")
        return Backing(home, self._passphrase, KMSUSER, self.unseal(store["CustomKeyStoreId"], store[member]))

    def proxy(self, store: Record, region: str, call: Call | None) -> Proxy:
        """Return the proxy of an external key store."""
        secret = self.unseal(store["CustomKeyStoreId"], store["_password"]).decode()
        return Proxy(self._clusters, store["XksProxyConfiguration"], secret, region, call)

    def has_user(self, cluster: str) -> bool:
        """Tell whether a customer's cluster has the user that KMS logs in as."""
        with closing(self._clusters.open(cluster)) as opened:
            return any((user.role, user.name) == (Role.CRYPTO_USER, KMSUSER) for user in opened.open_session().users())

    def keep(self, store: str, backing: Backing) -> None:
        """Stay logged in to the cluster of a store."""
        self.let_go(store)
        self._locked_out.pop(store, None)
        self.opened[store] = backing

    def let_go(self, store: str, failed: Backing | None = None) -> None:
        """Log out of the cluster of a store; if a login ``failed``, leave a newer one that another thread made."""
        with self._lock:
            found = self.opened.pop(store, None) if failed in (None, self.opened.get(store)) else None
        if found is not None:
            found.close()

    def close(self) -> None:
        """Log out everywhere."""
        for name in list(self.opened):
            self.let_go(name)
