"""Files that keytool has changed without ``-storetype CloudHSM``: the message, and its repair as it is printed."""

import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

import pytest

from bridge.importing.certificates import Certificate
from bridge.jvm import find_jdk
from bridge.twin.keystore_file import trust_store
from provider.accounts import STORE_PASSWORD, write
from provider.certificates import chain_for
from provider.jca import IO_ERROR, chars, generate, java, refused
from provider.keystore.jdk_files import add_key, chains, name, open_pkcs12, protection, root

CAUSE = "without -storetype CloudHSM"


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def repair(content: bytes, message: str) -> bytes:
    """Run the message's commands of the JDK's keytool, and type the password whenever it asks."""
    Path("FILE").write_bytes(content)
    for command in re.findall("`keytool (.*?)`", message):
        arguments = [f"{find_jdk()}/bin/keytool", "-J-XX:TieredStopAtLevel=1", *shlex.split(command)]
        subprocess.run(arguments, input=f"{STORE_PASSWORD}\n" * 4, text=True, capture_output=True, check=True)
    return Path("FILE").read_bytes()


def file_with_key(account: Any, alias: str, *, has_password: bool) -> tuple[Any, list[Any]]:
    """Return the file, opened as PKCS12, and the key's chain. ``init --properties`` writes one without a password."""
    store = account.store()
    chain = add_key(account, store, alias)
    if has_password:
        return open_pkcs12(write(store)), chain

    leaf, issuer = (Certificate(bytes(each.getEncoded())) for each in chain)
    return open_pkcs12(trust_store({name(alias): leaf, f"{name(alias)}.1": issuer}, "")), chain


@pytest.mark.programs
@pytest.mark.parametrize("has_password", [True, False])
def test_stray_keys_are_named_and_moved_to_a_file_of_their_own(account, has_password):
    file, chain = file_with_key(account, "release", has_password=has_password)
    pair = generate("EC", "SunEC")
    secret = java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES")
    file.setKeyEntry("release", pair.getPrivate(), chars(STORE_PASSWORD), chain_for(pair.getPublic()))
    file.setKeyEntry("my secret", secret, chars(STORE_PASSWORD), None)

    with refused(IO_ERROR, CAUSE, '"my secret", "release"') as caught:
        account.store(write(file), STORE_PASSWORD)
    repaired = repair(write(file), str(caught.value.getMessage()))

    assert chains(account.store(repaired, STORE_PASSWORD)) == {"release": chain}
    strays = open_pkcs12(Path("strays.p12").read_bytes())
    assert strays.getKey("release", chars(STORE_PASSWORD)) == pair.getPrivate()
    assert strays.getKey("my secret", chars(STORE_PASSWORD)) == secret


@pytest.mark.programs
@pytest.mark.parametrize(("alias", "has_password"), [("Replied", True), ("unprotected", False)])
def test_key_keeps_its_chain_beside_a_stray_reply_which_is_not_lost(account, capfd, alias, has_password):
    file, chain = file_with_key(account, alias, has_password=has_password)
    reply = chain_for(chain[0].getPublicKey())[0]
    file.setCertificateEntry(alias, reply)

    store = account.store(write(file), STORE_PASSWORD)

    warning = capfd.readouterr().err
    assert f'a second certificate for "{alias}", because keytool was used on it {CAUSE}' in warning
    assert chains(store) == {alias: chain}
    repaired = repair(write(store), warning)
    assert not open_pkcs12(repaired).containsAlias(alias)
    assert chains(account.store(repaired, STORE_PASSWORD)) == {alias: chain}
    with java("java.io.FileInputStream")(str(Path(f"stray-{alias.lower()}.pem").resolve())) as saved:
        assert java("java.security.cert.CertificateFactory").getInstance("X.509").generateCertificate(saved) == reply


def test_stray_reply_leaves_the_file_once_the_key_has_it(account):
    file, chain = file_with_key(account, "renewed", has_password=True)
    renewed = list(chain_for(chain[0].getPublicKey()))
    file.setCertificateEntry("renewed", renewed[0])
    store = account.store(write(file), STORE_PASSWORD)

    store.setKeyEntry("renewed", store.getKey("renewed", None), None, renewed)

    assert chains(open_pkcs12(write(store))) == {name("renewed"): renewed}


@pytest.mark.programs
def test_renamed_key_entry_is_renamed_back(account):
    file, chain = file_with_key(account, "release", has_password=True)
    file.setEntry("other", file.getEntry(name("release"), protection()), protection())
    file.deleteEntry(name("release"))

    with refused(IO_ERROR, CAUSE, 'entry for "release" under the name "other"') as caught:
        account.store(write(file), STORE_PASSWORD)

    repaired = repair(write(file), str(caught.value.getMessage()))
    assert chains(account.store(repaired, STORE_PASSWORD)) == {"release": chain}


@pytest.mark.programs
def test_renamed_start_of_a_chain_is_renamed_back(account, capfd):
    file, chain = file_with_key(account, "split", has_password=False)
    file.setCertificateEntry("other", chain[0])
    file.deleteEntry(name("split"))

    account.store(write(file), STORE_PASSWORD)

    repaired = repair(write(file), capfd.readouterr().err)
    assert chains(account.store(repaired, STORE_PASSWORD)) == {"split": chain}


def test_certificate_under_an_alias_of_its_own_is_an_entry(account, capfd):
    file, chain = file_with_key(account, "release", has_password=True)
    file.setCertificateEntry("ca", root())

    assert chains(account.store(write(file), STORE_PASSWORD)) == {"release": chain, "ca": [root()]}
    assert capfd.readouterr().err == ""
