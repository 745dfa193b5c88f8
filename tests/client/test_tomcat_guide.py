"""The steps of AWS's guide for Tomcat (user guide, "third-offload-linux-jsse"), against a tree.

The commands are the guide's. Only the tree's path, the ports and the file of the line for ``java.security`` are others.
"""

import os
import re
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPSConnection
from pathlib import Path

import pytest

from bridge.production.collection import collect
from bridge.production.report import report_of
from support.client_trees import Tree, running_cluster
from support.examples.projects import tomcat
from support.jdk_choice import jdks
from support.needs import needs
from support.transport import security_properties

pytestmark = needs("mvn")

KEYS_AND_CERTIFICATES = """
set -e
keytool -genkeypair -alias web -keyalg RSA -keysize 2048 -sigalg SHA256withRSA \\
    -keystore "$PWD"/jsse_keystore.keystore -storetype CLOUDHSM -dname CN=localhost \\
    -J-classpath '-J'$JAVA_LIB'/*:/opt/cloudhsm/java/*:./*' \\
    -provider "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider" -providerpath "$CLOUDHSM_JCE_LOCATION" \\
    -keypass of-the-key -storepass of-the-file
keytool -certreq -keyalg RSA -alias web -file certreq.csr -keystore jsse_keystore.keystore -storetype CLOUDHSM \\
    -J-classpath '-J$JAVA_LIB/*:/opt/cloudhsm/java/*:./*' -keypass of-the-key -storepass of-the-file
keytool -gencert -infile certreq.csr -outfile certificate.crt -alias web -keypass of-the-key -storepass of-the-file \\
    -sigalg SHA256withRSA -storetype CLOUDHSM -J-classpath '-J$JAVA_LIB/*:/opt/cloudhsm/java/*:./*' \\
    -keystore jsse_keystore.keystore
keytool -import -alias web -keystore jsse_keystore.keystore -file certificate.crt -storetype CLOUDHSM -v \\
    -J-classpath '-J$JAVA_LIB/*:/opt/cloudhsm/java/*:./*' -keypass of-the-key -storepass of-the-file
openssl x509 -inform der -in certificate.crt -out certificate.pem
"""

CONNECTOR = (
    '<Connector port="0" address="127.0.0.1" maxThreads="200" scheme="https" secure="true" SSLEnabled="true" '
    'keystoreType="CLOUDHSM" keystoreFile="{}/jsse_keystore.keystore" keystorePass="of-the-file" '
    'keyPass="of-the-key" keyAlias="web" clientAuth="false" sslProtocol="TLS"/>'
)


def configure(home: Path, tree: Tree, java_lib: Path) -> None:
    """Extend Tomcat's class path, and add the connector. Its other listeners move to free ports of loopback."""
    script = home / "bin/catalina.sh"
    bootstrap = 'CLASSPATH="$CLASSPATH""$CATALINA_HOME"/bin/bootstrap.jar'
    script.write_text(script.read_text().replace(bootstrap, f"{bootstrap}:{java_lib}/*:{tree.root}/java/*:./*"))

    settings = home / "conf/server.xml"
    connectors = CONNECTOR.format(tree.root.parent) + '<Connector port="0" address="127.0.0.1"'
    text = settings.read_text().replace('<Connector port="8080"', connectors, 1)
    settings.write_text(text.replace('<Server port="8005"', '<Server port="-1"'))


@contextmanager
def serving(home: Path, environment: dict[str, str]) -> Iterator[int]:
    """Run Tomcat, and yield its port for HTTPS."""
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen([home / "bin/catalina.sh", "run"], env=environment, cwd=home, **streams) as server:
        try:
            log = ""
            for line in server.stdout:
                log += line
                if "Server startup in" in line:
                    break
            started = re.search(r'Starting ProtocolHandler \["https-\S+-(\d+)"\]', log)
            assert started, log
            yield int(started[1])
        finally:
            server.kill()


def status(port: int, certificate: Path, version: ssl.TLSVersion) -> int:
    """Request the start page, and trust only this certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(certificate)
    context.minimum_version = context.maximum_version = version
    connection = HTTPSConnection("127.0.0.1", port, context=context)
    try:
        connection.request("GET", "/tomcat.svg")
        return connection.getresponse().status
    finally:
        connection.close()


@pytest.mark.parametrize(("mode", "jdk"), [((), jdks()[0]), (("--as-aws",), jdks()[-1])], ids=["ordinary", "strict"])
def test_tomcat_serves_https_with_the_provider_in_java_security(tmp_path, mode, jdk):
    home = tomcat("9.0.98", tmp_path, os.environ)
    tree = Tree(tmp_path / "cloudhsm")
    variables = {
        "JAVA_HOME": str(jdk),
        "PATH": f"{jdk}/bin:{os.environ['PATH']}",
        "JAVA_LIB": str(jdk / "lib"),
        "CLOUDHSM_JCE_LOCATION": str(tree.jar),
        # The guide's machine has no Tomcat Native, which Debian's JDK would find.
        "JAVA_TOOL_OPTIONS": f"-Djava.security.properties={security_properties(jdk)} -Djava.library.path={tmp_path}",
    }

    with running_cluster("--hsms", "2", *mode) as cluster:
        tree.use(cluster)
        tree.ok("sh", "-c", KEYS_AND_CERTIFICATES.replace("/opt/cloudhsm", str(tree.root)), **variables)
        configure(home, tree, jdk / "lib")

        with serving(home, tree.environment(**variables)) as port:
            assert status(port, tmp_path / "certificate.pem", ssl.TLSVersion.TLSv1_2) == 200
            assert status(port, tmp_path / "certificate.pem", ssl.TLSVersion.TLSv1_3) == 200

        report = report_of(collect(cluster.home))
    assert report["verdict"] == "passes", report
    assert "ERROR" not in tree.log("jce")
