"""The HSMs behind KMS keys: KMS's own HSM in each region, and the clusters of custom key stores."""

from __future__ import annotations

import threading
from collections.abc import Mapping
from contextlib import closing
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any, Literal, cast

from bridge.aws.cloudhsm import Homes
from bridge.aws.core.service import Call
from bridge.aws.kms.key_specs import BackingKey, Spec, usage_attributes
from bridge.aws.kms.model import KeyStore, StoreBackend
from bridge.aws.kms.quotas import MAX_HSM_KEYS
from bridge.aws.kms.xks_client import Proxy
from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode, Role, Session, SessionRules
from bridge.engine.model.profiles import PROFILES, HsmType, Profile
from bridge.store import Passphrase, create_home
from bridge.store.disk.layout import SERVICE
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.sealer import Sealer
from bridge.system.path_checks import exists

KMSUSER = "kmsuser"  # KMS's crypto user in a customer's cluster
_SERVICE = "kms"
_REGION_PROFILES: Mapping[HsmType, Profile] = {
    name: replace(profile, keys=MAX_HSM_KEYS, asymmetric_keys=MAX_HSM_KEYS, key_bans={})
    for name, profile in PROFILES.items()
}

_RULES = SessionRules(min_hsms=1, repeats=True, internal=True)


class BackingHsm:
    """A cluster to which KMS is logged in. It is thread-safe, and its methods raise HsmError."""

    def __init__(
        self,
        home: Path,
        passphrase: Passphrase,
        user: str,
        password: bytes,
        profiles: Mapping[HsmType, Profile] = PROFILES,
    ) -> None:
        self._cluster = Cluster(home, passphrase, profiles=profiles)
        self.session = self._cluster.open_session(_RULES)
        self.home = home
        self._handles: dict[tuple[str, ObjectClass], int] = {}

        try:
            self.session.login(Role.CRYPTO_USER, user, password)
        except BaseException:
            self.close()
            raise

    def generate(self, spec: Spec, usage: str, key: BackingKey) -> None:
        public, private = usage_attributes(usage)
        public = {**key.names(), **public, **spec.template}
        if spec.is_pair:
            self.session.generate_key_pair(spec.generation, public, {**key.names(), **private})
        else:
            self.session.generate_key(spec.generation, {**public, **private})

    def use(self, operation: str, key: BackingKey, kind: ObjectClass, *arguments: Any) -> Any:
        """Call a method of :class:`bridge.engine.Session` with the key's handle, followed by the arguments.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if the cluster does not have the key; else as the method does.
        """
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
                message = f"There is no key with the label {key.label} and the ID 0x{key.identifier} in the cluster."
                raise HsmError(ReturnCode.OBJECT_HANDLE_INVALID, message)
            handle = found[0]
            self._handles[key.identifier, kind] = handle
        return handle

    def has_key(self, key: BackingKey) -> bool:
        return bool(self.session.find(key.names()))

    def public_key(self, key: BackingKey) -> bytes:
        return public_key(self.session, self._handle(key, ObjectClass.PUBLIC_KEY))

    def allow_agreement(self, admin_password: bytes) -> None:
        """Configure the HSM so that ECDH returns the raw shared secret, as KMS does."""
        if not self.session.settings.ecdh_without_kdf:
            with closing(self._cluster.open_session(_RULES)) as admin:
                admin.login(Role.ADMIN, "admin", admin_password)
                admin.configure(ecdh_without_kdf=True)

    def destroy(self, key: BackingKey) -> None:
        """Destroy a secret key, or both halves of a pair."""
        for handle in self.session.find(key.names()):
            self.session.destroy(handle)
        for kind in ObjectClass:
            self._handles.pop((key.identifier, kind), None)

    def close(self) -> None:
        self.session.close()
        self._cluster.close()


def public_key(session: Session, handle: int) -> bytes:
    """Return the SubjectPublicKeyInfo of a pair, by the handle of either half."""
    return cast(bytes, session.attributes(handle)[Attribute.PUBLIC_KEY_INFO])


class BackingHsms:
    """Opens each HSM on first use, and keeps the logins."""

    def __init__(self, clusters: Homes) -> None:
        self._folder = clusters.home / SERVICE / _SERVICE
        self._clusters = clusters
        self._passphrase = clusters.passphrase
        self._lock = threading.Lock()
        self.opened: dict[str, BackingHsm] = {}  # by region, or by the ID of a key store
        self._locked_out: dict[str, HsmError] = {}  # refused logins, by the ID of a key store
        clusters.before_drop.append(self._log_out_of)

    @cached_property
    def _sealer(self) -> Sealer:
        return Sealer(self._clusters.secret(self._folder), _SERVICE.encode())

    def seal(self, store: str, password: bytes) -> str:
        """Encrypt a secret for storage, bound to the ID of a store or the ARN of a key."""
        return self._sealer.seal(store.encode(), 0, b"", password).hex()

    def unseal(self, store: str, sealed: str) -> bytes:
        """Undo :meth:`seal`.

        Raises:
            SealBroken: if the text was changed, or was sealed for another store or key.
        """
        return self._sealer.open(store.encode(), 0, b"", bytes.fromhex(sealed))

    def region_hsm(self, region: str) -> BackingHsm:
        """Return KMS's own HSM in a region, creating it if needed."""
        found = self.opened.get(region)
        if found is not None:
            return found

        with self._lock:
            if region not in self.opened:
                self.opened[region] = self._open_region_hsm(region)
            return self.opened[region]

    def _open_region_hsm(self, region: str) -> BackingHsm:
        home = self._folder / region
        admin_password = self._derive_password(f"a {region}")
        user_password = self._derive_password(f"c {region}")
        if not exists(home / DATABASE):
            create_home(
                home,
                admin_password=admin_password,
                user=_SERVICE,
                password=user_password,
                passphrase=self._passphrase(),
                random_passwords=True,
            )

        hsm = BackingHsm(home, self._passphrase, _SERVICE, user_password, _REGION_PROFILES)
        hsm.allow_agreement(admin_password)
        return hsm

    def _derive_password(self, purpose: str) -> bytes:
        """Return a password that need not be stored. Existing homes depend on the exact text of ``purpose``."""
        return self._sealer.derive(purpose.encode()).hex()[:32].encode()

    def store_hsm(self, store: KeyStore) -> BackingHsm:
        """Return the cluster of a connected custom key store.

        Raises:
            HsmError: as :meth:`log_in` does. A refused password is not tried again before :meth:`set_login`.
        """
        name = store["CustomKeyStoreId"]
        found = self.opened.get(name)
        if found is not None:
            if exists(self._clusters.folder(store["CloudHsmClusterId"])):
                return found
            # The last HSM was deleted, but the open session would keep working.
            self.log_out(name, found)

        with self._lock:
            if name in self._locked_out:
                raise self._locked_out[name]
            if name not in self.opened:
                try:
                    self.opened[name] = self.log_in(store)
                except HsmError as error:
                    if error.code in (ReturnCode.PIN_INCORRECT, ReturnCode.PIN_LOCKED):
                        # Repeated attempts would lock the account.
                        self._locked_out[name] = error
                    raise
            return self.opened[name]

    def log_in(self, store: KeyStore, member: Literal["_password", "_next"] = "_password") -> BackingHsm:
        """Log in to a store's cluster with the password in the field ``member`` of its record.

        Raises:
            HsmError: ``TOKEN_NOT_PRESENT`` if the cluster has no HSM, ``PIN_INCORRECT`` or ``PIN_LOCKED`` if it refuses
                ``kmsuser``.
        """
        cluster = store["CloudHsmClusterId"]
        home = self._clusters.folder(cluster)
        if not exists(home):
            raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"{cluster} has no HSM: create one.")

        password = self.unseal(store["CustomKeyStoreId"], store[member])
        return BackingHsm(home, self._passphrase, KMSUSER, password)

    def proxy(self, store: str, backend: StoreBackend, region: str, call: Call | None) -> Proxy:
        """Return the proxy of the external key store with the ID ``store``. ``call`` is None for KMS's own checks."""
        secret = self.unseal(store, backend["_password"]).decode()
        return Proxy(self._clusters, backend["XksProxyConfiguration"], secret, region, call)

    def all_have_user(self, cluster: str) -> bool:
        """Return whether each reachable HSM of a customer's cluster has ``kmsuser``, as KMS requires to connect."""
        with closing(self._clusters.open(cluster)) as opened:
            return all(hsm.has_user(Role.CRYPTO_USER, KMSUSER) for hsm in opened.reachable_hsms())

    def set_login(self, store: str, backing: BackingHsm) -> None:
        """Replace the login of a key store, and forget that an earlier one was refused."""
        self.log_out(store)
        self._locked_out.pop(store, None)
        self.opened[store] = backing

    def log_out(self, store: str, failed: BackingHsm | None = None) -> None:
        """Log out of a store's cluster. With ``failed``, keep a newer login that another thread has made."""
        with self._lock:
            if failed is not None and failed is not self.opened.get(store):
                return
            found = self.opened.pop(store, None)

        if found is not None:
            found.close()

    def _log_out_of(self, home: Path) -> None:
        for store, found in list(self.opened.items()):
            if found.home == home:
                self.log_out(store, found)

    def close(self) -> None:
        for name in list(self.opened):
            self.log_out(name)
