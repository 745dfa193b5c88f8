"""The stock tools where the HSM is on another host: over TLS, with the files of ``hsmbridge certs client``."""

import pytest
from cli.command import answer, run
from jdk_choice import jdks
from locate.conftest import short_copy
from locate.tls_server import Server
from transport import security_properties

from bridge.engine import Attribute
from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from tools.conftest import EC_PAIR, STORE, tools_in


@pytest.mark.parametrize("jdk", jdks(), ids=lambda home: f"jdk{release(home)}")
def test_client_works_until_its_certificate_is_revoked(pristine_home, jdk, tmp_path):
    with short_copy(pristine_home) as home:
        server, tools = Server(home, tmp_path / "files"), tools_in(jdk, tmp_path / "nothing", tmp_path)
        server.configure(tmp_path, "-a", server.address)
        tools = tools.changed(HSMBRIDGE_CONFIG=str(tmp_path / "cloudhsm-jce.cfg"))
        provider = ("-J-classpath", f"-J{jar_path()}", f"-J-Djava.security.properties={security_properties(jdk)}")
        tools.stock("keytool", *EC_PAIR, "-providerName", "CloudHSM", *STORE, *provider)
        assert tools.changed(HSMBRIDGE_HOME=str(home)).keys()["new"][Attribute.LOCAL] is True
        answer(run(home, {}, "certs", "revoke", "jvm"))
        output = tools.stock("keytool", "-list", *STORE, *provider, code=1)
    assert "There is no provider CloudHSM: Create a certificate for this client with `hsmbridge certs client" in output
    assert server.address in output
    # The TLS alert may be lost with the connection.
    assert "certificate_revoked" in output or "it may not accept the client's certificate" in output, output
