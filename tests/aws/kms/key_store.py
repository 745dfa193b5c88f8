"""A custom key store: a cluster with two HSMs, and ``kmsuser`` in it."""

from pathlib import Path
from typing import Any

from aws.kms.calls import connect_store, describe_store
from bridge.engine import Role
from support.aws.customer import Customer, session_in

PASSWORD = "kmsPswdOfTheCustomer"


def set_password(home: Path, password: str = PASSWORD) -> None:
    """Set the password of ``kmsuser`` as the cluster's admin, creating the user if needed."""
    with session_in(home, "admin") as admin:
        exists = any(user.name == "kmsuser" for user in admin.users())
        (admin.change_password if exists else admin.create_user)(Role.CRYPTO_USER, "kmsuser", password.encode())


class KeyStore:
    """A store and its cluster. ``given`` has the parameters of its creation."""

    def __init__(self, customer: Customer) -> None:
        self.customer = customer
        self.client: Any = customer.client("kms")
        self.cluster = customer.active_cluster()
        customer.add_hsm(self.cluster, "b")
        set_password(self.home)
        self.given = {
            "CustomKeyStoreName": "store",
            "CloudHsmClusterId": self.cluster,
            "TrustAnchorCertificate": customer.authority.certificate,
            "KeyStorePassword": PASSWORD,
        }
        self.identifier: str = self.client.create_custom_key_store(**self.given)["CustomKeyStoreId"]

    @property
    def home(self) -> Path:
        return self.customer.home(self.cluster)

    def shown(self) -> dict[str, Any]:
        return describe_store(self.client, self.identifier)

    def connect(self) -> str:
        return connect_store(self.client, self.identifier)

    def disconnect(self) -> None:
        self.client.disconnect_custom_key_store(CustomKeyStoreId=self.identifier)
        assert self.shown()["ConnectionState"] == "DISCONNECTED"

    def update(self, **given: str) -> None:
        self.client.update_custom_key_store(CustomKeyStoreId=self.identifier, **given)

    def reset_password(self) -> None:
        """Disconnect the store, and give it and ``kmsuser`` the known password."""
        if self.shown()["ConnectionState"] != "DISCONNECTED":
            self.disconnect()
        set_password(self.home)
        self.update(KeyStorePassword=PASSWORD)

    def new_key(self, **given: Any) -> str:
        made = self.client.create_key(Origin="AWS_CLOUDHSM", CustomKeyStoreId=self.identifier, **given)
        return str(made["KeyMetadata"]["KeyId"])
