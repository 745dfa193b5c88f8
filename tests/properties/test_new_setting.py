"""A setting cannot be half added: Java knows it, and each way to create a cluster applies it."""

from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from shutil import unpack_archive
from typing import NamedTuple

import pytest
from cryptography.hazmat.primitives.serialization import pkcs12

from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cli.session.login_file import read_login
from bridge.client.machine_files import read_options
from bridge.cluster import Cluster
from bridge.locate.rules import rule_list
from bridge.properties.reading import read_properties
from bridge.properties.settings import SETTINGS
from bridge.store.disk.layout import LOGIN, clusters_in
from bridge.testing.aws import AwsEndpoint
from bridge.testing.hsm import TemporaryHsm
from support.cli.command import answer, run
from support.paths import TESTS


class Made(NamedTuple):
    """A cluster, and the crypto user that its maker offers."""

    home: Path
    user: str

    def first_hsm(self, question: Callable) -> object:
        with closing(Cluster(self.home)) as cluster:
            return question(cluster.first())

    def count_hsms(self) -> int:
        with closing(Cluster(self.home)) as cluster:
            return len(cluster.all())

    def labels(self, user: str) -> set[str]:
        listed = answer(run(self.home, {"HSM_USER": user, "HSM_PASSWORD": f"{user}-password"}, "key", "list"))
        return {each["attributes"]["label"] for each in listed["matched_keys"]}

    def subjects(self, file: str, password: str) -> set[str]:
        store = pkcs12.load_pkcs12((self.home / file).read_bytes(), password.encode())
        return {each.certificate.subject.rfc4514_string() for each in store.additional_certs}

    def opens_only_with(self, file: str, password: str) -> bool:
        try:
            self.subjects(file, "wrong")
        except ValueError:
            return bool(self.subjects(file, password))
        return False


class Effect(NamedTuple):
    """A setting's line, with another value than the default, and how a cluster shows it."""

    line: str
    is_shown: Callable[[Made], bool]


EFFECTS = {
    "hsm_type": Effect(
        "hsm-type = hsm1.medium", lambda made: made.first_hsm(lambda hsm: hsm.settings.hsm_type) == "hsm1.medium"
    ),
    "mode": Effect("mode = fips", lambda made: made.first_hsm(lambda hsm: hsm.settings.mode) == "fips"),
    "hsms": Effect("hsms = 3", lambda made: made.count_hsms() == 3),
    "twin": Effect("twin = production", lambda made: "legacy" in made.labels("orders")),
    "users": Effect(
        "user.batch = batch-password\nuser.orders = orders-password", lambda made: bool(made.labels("batch"))
    ),
    "environment_login": Effect("environment-login = orders", lambda made: made.user == "orders"),
    "keys": Effect("key.data = aes 256", lambda made: "data" in made.labels("orders")),
    "imports": Effect("import.old-keys.jks = source-password", lambda made: "Seal" in made.labels("orders")),
    "labels": Effect("label.signer = Seal", lambda made: "signer" not in made.labels("orders")),
    "key_passwords": Effect("key-password.signer = signer-password", lambda made: "Seal" in made.labels("orders")),
    "certificates": Effect(
        'certificate.legacy = subject="CN=Legacy"', lambda made: "CN=Legacy" in made.subjects("keystore.p12", "keys")
    ),
    "keystores": Effect("keystore.old = legacy", lambda made: len(made.subjects("keystore.old.p12", "keys")) == 2),
    "jce": Effect(
        "configure-jce = --enable-ecdh-without-kdf",
        lambda made: read_options(made.home, "jce") == {"enable_ecdh_without_kdf": True},
    ),
    "pkcs11": Effect(
        "configure-pkcs11 = --disable-validate-key-at-init",
        lambda made: read_options(made.home, "pkcs11") == {"disable_validate_key_at_init": True},
    ),
    "keystore_password": Effect("keystore-password = keys", lambda made: made.opens_only_with("keystore.p12", "keys")),
    "truststore_password": Effect(
        "truststore-password = trust", lambda made: made.opens_only_with("truststore.p12", "trust")
    ),
}

OF_NO_CLUSTER = {
    "keystore",
    "keystore_paths",
    "truststore",
    "ca",
    "pkcs11_library",
    "sunpkcs11_config",
    "accepted",
    "expected",
    "rejected",
    "report_folder",
    "fail_on",
}
"""Paths on the tests' machine, and declarations for the verdict."""


@contextmanager
def by_fixture(file: Path) -> Iterator[Made]:
    with TemporaryHsm(properties=file) as hsm:
        yield Made(hsm.home, hsm.user)


@contextmanager
def by_aws_fixture(file: Path) -> Iterator[Made]:
    with AwsEndpoint() as endpoint:
        cluster = endpoint.active_cluster(properties=file)
        yield Made(cluster.home, cluster.user)


@contextmanager
def by_init(file: Path) -> Iterator[Made]:
    home = file.with_name("of-init")
    run(home, {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password"}, "init", "--properties", file, "--keep-login")
    yield Made(home, read_login(home / LOGIN)["HSM_USER"])


@contextmanager
def by_container(file: Path) -> Iterator[Made]:
    volume = file.with_name("volume")
    make_ready(volume, properties=str(file))
    (home,) = clusters_in(volume).values()
    yield Made(home, read_login(home / LOGIN)["HSM_USER"])


def test_java_waits_with_exactly_the_keys_that_need_no_files():
    late = {each.key.partition(".")[0] for each in SETTINGS.values() if not each.needs_files}

    assert set(rule_list("properties.late")) == late, "edit properties.late in bridge/locate/rules.properties"


def test_each_setting_has_an_effect_to_look_for():
    assert EFFECTS.keys() | OF_NO_CLUSTER == SETTINGS.keys(), "add the new setting to EFFECTS"


@pytest.mark.programs
@pytest.mark.parametrize("way", [by_fixture, by_aws_fixture, by_init, by_container])
@pytest.mark.parametrize("left_out", ["hsm_type", "mode"])  # an hsm1.medium is in FIPS mode anyway
def test_each_way_to_create_a_cluster_applies_each_setting(way, left_out, tmp_path):
    unpack_archive(TESTS / "released/project-0.7.0.tar.gz", tmp_path)  # for its twin and its keystore
    effects = {name: effect for name, effect in EFFECTS.items() if name != left_out}
    file = tmp_path / "hsmbridge.properties"
    file.write_text("\n".join(effect.line for effect in effects.values()))
    assert read_properties(file).lines.keys() == effects.keys()

    with way(file) as made:
        assert [name for name, effect in effects.items() if not effect.is_shown(made)] == []
