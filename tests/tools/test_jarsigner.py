"""``hsmbridge jarsigner``."""

import pytest

from support.docs.messages import quoted
from support.jvm.tools import STORE, STOREPASS


@pytest.mark.smoke
def test_jar_is_signed_and_verified_without_changing_the_keystore(tools, authority):
    tools.make_signer(authority)
    file_before = (tools.folder / "keys.p12").read_bytes()
    keys_before = tools.keys()

    output = tools.jarsigner(*STORE[:4], tools.make_jar(), "signer", answers=f"{STOREPASS}\n")
    assert output.startswith("Enter Passphrase for keystore: ")
    assert "jar signed." in output
    assert "jar verified." in tools.jarsigner("-verify", "-strict", *STORE, "app.jar")
    assert (tools.folder / "keys.p12").read_bytes() == file_before
    assert tools.keys() == keys_before


def test_missing_store_type_gets_a_remedy(any_tools, authority):
    tools = any_tools
    output = tools.jarsigner(
        "-keystore", str(authority.trust), "-storepass", STOREPASS, tools.make_jar(), "signer", code=1
    )
    assert quoted("Certificate chain not found for").text + ": signer" in output
    assert "hsmbridge: With -storetype CloudHSM" in output


def test_only_an_unknown_alias_gets_the_remedy_for_a_certificate(any_tools, authority):
    any_tools.make_signer(authority)
    output = any_tools.jarsigner(*STORE, any_tools.make_jar(), "s\u00efgner", code=1)
    assert "Certificate chain not found for: s\u00efgner" in output
    assert "`hsmbridge keys` lists the keys" in output

    assert "hsmbridge:" not in any_tools.jarsigner(*STORE, "missing.jar", "signer", code=1)
