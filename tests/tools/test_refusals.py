"""Refusals of keytool: a sentence, exit code 1, and no key or entry left behind."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from bridge.engine.attributes import Attributes
from tools.authority import Authority
from tools.conftest import STORE, STOREPASS, Tools

Keys = Callable[[], dict[str, Attributes]]
PAIR = ("-genkeypair", "-alias", "new", "-dname", "CN=new", "-keypass", STOREPASS)
SECRET = ("-genseckey", "-alias", "new", "-keypass", STOREPASS)
EC = (*PAIR, "-keyalg", "EC", "-groupname", "secp256r1")


@pytest.mark.parametrize(
    ("command", "texts"),
    [
        ((*PAIR, "-keyalg", "Ed448"), ["Ed25519", "Ed448 is none of them"]),
        ((*PAIR, "-keyalg", "RSASSA-PSS", "-keysize", "1024"), ["cannot hold a key for RSASSA-PSS"]),
        ((*SECRET, "-keyalg", "HmacMD5", "-keysize", "256"), ["made in software", "was not imported"]),
    ],
    ids=lambda value: " ".join(value[7:] if "-dname" in value else value[5:]) if isinstance(value, tuple) else "",
)
def test_what_the_hsm_cannot_make_is_not_made_in_software(
    tools: Tools, keys: Keys, command: tuple[str, ...], texts: list[str]
) -> None:
    said = tools.keytool(*command, *STORE, code=1)
    error = said.partition("keytool error: ")[2]
    assert error != "", said
    assert [text for text in texts if text not in error] == []
    assert "imported into the HSM" not in said
    assert keys() == {}
    assert not (tools.folder / "keys.p12").exists()


def test_an_alias_in_use_is_refused(tools: Tools, keys: Keys, authority: Authority) -> None:
    tools.make_signer(authority)
    secret = (*SECRET, "-keyalg", "AES", "-keysize", "256")
    before = keys()
    assert "<signer> already exists" in tools.keytool(*secret, "-alias", "signer", *STORE, code=1)
    assert keys() == before
    (tools.folder / "keys.p12").unlink()
    assert "<signer> already exists" in tools.keytool(*EC, "-alias", "signer", *STORE, code=1)
    assert keys() == before
    assert not (tools.folder / "keys.p12").exists()


def test_without_login_the_sentence_names_the_variables(tools: Tools, keys: Keys) -> None:
    stranger = tools.changed(HSM_USER=None, HSM_PASSWORD=None)
    said = stranger.keytool(*EC, *STORE, code=1)
    assert "Log in first: set HSM_USER and HSM_PASSWORD" in said
    assert keys() == {}
    assert not (tools.folder / "keys.p12").exists()
