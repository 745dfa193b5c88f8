"""What lines can ask of certificates. OpenSSL and the JDK judge the results."""

import re
import ssl
import threading
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from cryptography import x509
from hypothesis import given
from hypothesis import strategies as st
from jpype import JByte, JClass, JException

from bridge.jvm.host import ensure_jvm
from bridge.properties.key_lines import parse_key
from bridge.properties.lines import Line, unescaped
from bridge.testing.hsm import TemporaryHsm
from properties.clusters import certificates_of, refusal
from support.cli.command import run
from support.cli.script import typed
from support.cli.stock import java_certificate, shell
from support.docs.pages import block

TIMESTAMPS = """
[tsa]
default_tsa = test
[test]
serial = serial
signer_cert = tsa.pem
signer_key = resources/ec.key
signer_digest = sha256
default_policy = 1.2.3.4
digests = sha256, sha384, sha512
"""
REPLY = "openssl ts -reply -config tsa.cnf -queryfile query -out reply"


def issue(file):
    """Save each pair's certificate as LABEL.pem, all of them as all.pem, and the trusted ones as trusted.pem."""
    with TemporaryHsm(properties=file) as hsm:
        found = {label: ssl.DER_cert_to_PEM_cert(each.value) for label, each in certificates_of(hsm).items() if label}
        Path("trusted.pem").write_bytes((hsm.home / "ca.pem").read_bytes())
    for label, pem in {**found, "all": "".join(found.values())}.items():
        Path(f"{label}.pem").write_text(pem)


def parsed(name):
    return x509.load_pem_x509_certificate(Path(f"{name}.pem").read_bytes())


def extension(name, kind):
    return parsed(name).extensions.get_extension_for_class(kind)


def by_openssl(label, options=""):
    return shell(f"openssl verify -x509_strict -CAfile trusted.pem -untrusted all.pem {options} {label}.pem 2>&1 || :")


def by_pkix(*labels, at=None):
    """Have the JDK validate a chain, which the test CA ends."""
    ensure_jvm()
    anchor = JClass("java.security.cert.TrustAnchor")(java_certificate("trusted.pem"), None)
    parameters = JClass("java.security.cert.PKIXParameters")(JClass("java.util.Set").of(anchor))
    parameters.setRevocationEnabled(False)
    if at:
        parameters.setDate(JClass("java.util.Date")(int(at.timestamp() * 1000)))

    chain = JClass("java.util.ArrayList")([java_certificate(f"{label}.pem") for label in labels])
    path = JClass("java.security.cert.CertificateFactory").getInstance("X.509").generateCertPath(chain)
    try:
        JClass("java.security.cert.CertPathValidator").getInstance("PKIX").validate(path, parameters)
    except JException as error:
        return str(error.getReason())
    return "OK"


def test_the_lines_of_the_manual(save):
    issue(save(block("certificates").text))

    assert by_pkix("device", "issuing") == "OK"
    assert by_openssl("timestamps", "-purpose timestampsign") == "timestamps.pem: OK\n"
    assert by_openssl("self-signed") == "self-signed.pem: OK\n"
    assert by_pkix("expired") == "EXPIRED"
    assert by_pkix("of-2021", at=datetime(2021, 6, 1, tzinfo=UTC)) == "OK"


class TestDefault:
    @pytest.mark.parametrize("mode", ["ENCRYPT_MODE", "WRAP_MODE"])
    def test_the_jdk_encrypts_and_wraps_with_that_of_an_rsa_key(self, save, mode):
        issue(save("key.a = rsa 2048"))
        certificate = java_certificate("a.pem")
        cipher = JClass("javax.crypto.Cipher").getInstance("RSA", "SunJCE")

        cipher.init(getattr(JClass("javax.crypto.Cipher"), mode), certificate)

        assert cipher.getOutputSize(16) == 256

    def test_it_has_the_extensions_of_version_0_7(self, save):
        issue(save("key.a = p256"))

        text = shell("openssl x509 -in a.pem -noout -ext basicConstraints,keyUsage,extendedKeyUsage,subjectAltName")

        assert list(map(str.strip, text.splitlines())) == [
            "X509v3 Basic Constraints: critical",
            "CA:FALSE",
            "X509v3 Key Usage: critical",
            "Digital Signature, Non Repudiation, Key Agreement",
            "X509v3 Extended Key Usage:",
            "TLS Web Server Authentication, TLS Web Client Authentication, Code Signing, E-mail Protection",
            "X509v3 Subject Alternative Name:",
            "DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1",
        ]
        assert extension("trusted", x509.BasicConstraints).value.path_length == 0

    @pytest.mark.parametrize(
        ("other", "algorithm"),
        [
            ("rsa 2048", "SHA256withRSA"),
            ("aes 256", "SHA256withRSA"),
            ("p256 issuer=b", "SHA256withRSA"),
            ("p256", "SHA256withECDSA"),
        ],
    )
    def test_the_test_ca_has_an_rsa_key_if_all_its_pairs_have(self, save, other, algorithm):
        issue(save(f"key.a = rsa 2048\nkey.b = {other}"))

        assert java_certificate("a.pem").getSigAlgName() == algorithm
        assert by_pkix("a") == "OK"


class TestIssuer:
    @pytest.mark.parametrize("kind", ["rsa 2048", "ec secp384r1", "ed25519"])
    def test_a_declared_ca_issues_below_the_test_ca(self, save, kind):
        issue(save(f"key.a = p256 issuer=sub\nkey.sub = p256 purpose=ca issuer=top\nkey.top = {kind} purpose=ca"))

        assert by_openssl("a", "-purpose sslserver") == "a.pem: OK\n"
        assert by_pkix("a", "sub", "top") == "OK"

    def test_the_keystore_has_whole_chains_and_the_hsm_each_certificate_once(self, save):
        with TemporaryHsm(properties=save("key.a = p256 issuer=top\nkey.top = p256 purpose=ca")) as hsm:
            printed = shell(f"openssl pkcs12 -in {hsm.home}/keystore.p12 -passin pass:")

            assert printed.count("BEGIN CERTIFICATE") == 3 + 2
            assert len(hsm.session.certificates()) == 3

    @pytest.mark.parametrize(
        "lines", ["key.a = p256 issuer=a", "key.a = p256 issuer=b\nkey.b = p256 purpose=ca issuer=b"]
    )
    def test_a_self_signed_certificate_is_trusted(self, save, lines):
        issue(save(lines))

        assert by_openssl("a", "-check_ss_sig") == "a.pem: OK\n"
        assert by_pkix("a") == "NO_TRUST_ANCHOR"

    def test_a_trusted_root_is_called_after_its_own_key(self, save):
        with TemporaryHsm(properties=save("key.a = p256 issuer=top\nkey.top = p256 purpose=ca issuer=top")) as hsm:
            printed = shell(f"openssl pkcs12 -in {hsm.home}/truststore.p12 -passin pass:")

        assert re.findall("friendlyName: (.*)", printed) == ["test-ca", "top"]

    def test_an_ml_dsa_key_signs_its_own(self, save):
        issue(save("key.a = ml-dsa 44 issuer=a"))

        parsed("a").public_key().verify(parsed("a").signature, parsed("a").tbs_certificate_bytes)
        assert parsed("a").issuer == parsed("a").subject

    def test_an_imported_ca_of_keytool_issues(self, save):
        shell(
            "keytool -genkeypair -alias top -keyalg EC -ext bc:c -ext ku:c=keyCertSign -dname 'CN=Top, C=Unknown' "
            "-keystore top.p12 -storepass changeit"
        )

        issue(save("import.top.p12 = changeit\nkey.a = p256 issuer=top"))

        assert by_openssl("a") == "a.pem: OK\n"

    @pytest.mark.parametrize(
        ("lines", "cause"),
        [
            ("key.a = p256 issuer=tops\nkey.top = p256 purpose=ca", "The nearest is 'top'"),
            ("key.a = p256 issuer=b\nkey.b = aes 256", "The issuer 'b' is not the label of a pair"),
            ("key.a = p256 issuer=b\nkey.b = p256", "The issuer 'b' is no CA. Give it purpose=ca"),
            ("key.a = p256 issuer=b\ncertificate.a = names=a.test", "is not the label of a pair"),
            ("key.a = p256 purpose=ca issuer=b\nkey.b = p256 purpose=ca issuer=a", "Its issuers lead back to it"),
            ("key.a = p256 not-before=2030-01-02 not-after=2030-01-01", "would end before it begins"),
            ("certificate.a = not-before=+1d\nkey.a = p256 not-after=-1d", "would end before it begins"),
        ],
    )
    def test_what_cannot_be_issued_is_refused(self, save, lines, cause):
        message = refusal(save(lines))

        assert "line 1: " in message
        assert cause in message

    def test_an_imported_key_that_is_no_ca_can_become_one(self, save):
        shell("keytool -genkeypair -alias top -keyalg EC -dname CN=Top -keystore top.p12 -storepass changeit")
        lines = "import.top.p12 = changeit\nkey.a = p256 issuer=top\n"

        issue(save(lines + refusal(save(lines)).partition(" For example: ")[2]))

        assert by_pkix("a", "top") == "OK"


class TestDates:
    @pytest.mark.parametrize("year", [1999, 2060])
    def test_the_whole_chain_is_valid_at_a_fixed_clock(self, save, year):
        issue(
            save(f"key.top = p256 purpose=ca\nkey.a = p256 issuer=top not-before={year}-01-01 not-after={year}-12-31")
        )
        clock = datetime(year, 12, 31, 12, tzinfo=UTC)

        assert by_openssl("a", f"-attime {clock.timestamp():.0f}") == "a.pem: OK\n"
        assert by_pkix("a", "top", at=clock) == "OK"
        assert by_pkix("a", "top", at=clock + timedelta(days=1)) == "EXPIRED"

    @pytest.mark.parametrize(
        ("options", "verdict"),
        [
            ("not-after=-1d", "EXPIRED"),
            ("not-after=1970-01-01", "EXPIRED"),
            ("not-after=+1d", "OK"),
            ("not-after=9999-12-31", "OK"),
            ("not-before=2001-01-01", "OK"),
            ("not-before=+1d", "NOT_YET_VALID"),
            ("not-before=9999-12-31", "NOT_YET_VALID"),
        ],
    )
    def test_one_date_is_enough(self, save, options, verdict):
        issue(save(f"key.a = p256 {options}\nkey.b = p256"))

        assert (by_pkix("a"), by_pkix("b")) == (verdict, "OK")

    def test_a_ca_can_expire_before_what_it_has_issued(self, save):
        issue(save("key.top = p256 purpose=ca not-after=-1d\nkey.a = p256 issuer=top"))

        assert "error 10 at 1 depth lookup: certificate has expired" in by_openssl("a")


class TestPurposesAndNames:
    @pytest.mark.parametrize(
        ("purpose", "accepted", "refused"),
        [
            ("clientAuth", "sslclient", "sslserver"),
            ("serverAuth", "sslserver", "smimesign"),
            ("emailProtection,1.2.3.4", "smimeencrypt", "sslclient"),
            ("timeStamping", "timestampsign", "smimesign"),
            ("ca", "crlsign", "timestampsign"),
        ],
    )
    def test_openssl_accepts_only_the_purposes(self, save, purpose, accepted, refused):
        issue(save(f"key.a = rsa 2048 purpose={purpose}"))

        assert by_openssl("a", f"-purpose {accepted}") == "a.pem: OK\n"
        assert "unsuitable certificate purpose" in by_openssl("a", f"-purpose {refused}").replace(
            "unsupported", "unsuitable"
        )

    def test_names_are_uris_and_addresses_and_only_a_server_is_localhost(self, save):
        issue(save("key.a = p256 purpose=clientAuth names=spiffe://a.test/b?c=d,Orders@a.test,urn:a:b"))

        names = [(int(each[0]), str(each[1])) for each in java_certificate("a.pem").getSubjectAlternativeNames()]

        assert names == [(6, "spiffe://a.test/b?c=d"), (1, "Orders@a.test"), (6, "urn:a:b")]


_VALUES = st.text("aB1 ,+=#;'<ü.", min_size=1, max_size=8).filter(lambda text: text.strip() == text)
_KEYWORDS = st.sampled_from(["CN", "O", "OU", "L", "T", "GIVENNAME", "OID.2.5.4.97"])


def subject_in(value):
    return parse_key(Line(Path(), 1, ""), "a", unescaped(f"p256 {value}")).certificate.subject


def assert_pasted(principal, form):
    ours = subject_in(form.format(principal.toString()))

    assert principal.__class__(JByte[:] @ ours.public_bytes()).toString() == principal.toString()


@pytest.mark.parametrize("form", ["subject={}", 'subject="{}" id=01', "subject='{}'", "subject={} id=01 # comment"])
@pytest.mark.parametrize(
    "subject",
    [
        "CN=Unknown, OU=Unknown, O=Unknown, L=Unknown, ST=Unknown, C=Unknown",
        'CN=My Shop, O="Example, Inc.", C=DE',
        'CN="#1", O="Shop #1", OU="a, b"',
        'O="R+D", CN="a=b"',
        "CN=Example private CA, OU=JWT token signer, O=Code sign",
        "EMAILADDRESS=a@b.test, SERIALNUMBER=1, CN=a, OID.2.5.4.97=VATDE-1, DC=example",
        f"CN={'long ' * 20}name",
    ],
)
def test_a_subject_is_pasted_as_keytool_prints_it(subject, form):
    ensure_jvm()

    assert_pasted(JClass("javax.security.auth.x500.X500Principal")(subject), form)


@pytest.mark.parametrize("form", ["subject={}", 'subject="{}" id=01'])
def test_a_pasted_subject_may_have_what_a_typed_one_reads_otherwise(form):
    ensure_jvm()
    subject = 'CN=a + UID=b, OU="a, C=b", O="Say \\"hi\\""'

    assert_pasted(JClass("javax.security.auth.x500.X500Principal")(subject), form)


@given(st.lists(st.tuples(_KEYWORDS, _VALUES), min_size=1, max_size=4), st.sampled_from(["{}", '"{}"']))
def test_any_subject_is_pasted_as_keytool_prints_it(attributes, form):
    ensure_jvm()
    subject = ", ".join(["CN=My Shop", *(f'{keyword}="{value}"' for keyword, value in attributes)])

    assert_pasted(JClass("javax.security.auth.x500.X500Principal")(subject), f"subject={form} id=01")


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ("O=R+D", r"O=R\+D"),
        ('"CN=a + OU=b"', r"CN=a \+ OU=b"),
        ("CN=a+OU=b", r"CN=a\+OU=b"),
        (r'"CN=a\\, O=b"', r"CN=a\,O=b"),
        (r"""'CN="M\\C3\\BCller"'""", "CN=Müller"),
        (r"""'CN="\\#1"'""", r"CN=\#1"),
    ],
)
def test_the_spellings_of_version_0_7_keep_their_meaning(written, meant):
    assert subject_in(f"subject={written}").rfc4514_string() == meant


@pytest.mark.usefixtures("beside")
class TestTimestamps:
    LINES = "import.ec.key =\nlabel.ec = tsa\ncertificate.tsa = purpose=timeStamping\n"

    def test_openssl_makes_and_verifies_one(self, save):
        issue(save(self.LINES))
        Path("tsa.cnf").write_text(TIMESTAMPS)

        shell(f"openssl ts -query -data tsa.cnf -cert -out query; {REPLY}")

        assert shell("openssl ts -verify -data tsa.cnf -in reply -CAfile trusted.pem") == "Verification: OK\n"

    @pytest.fixture
    def authority(self):
        """The URL of OpenSSL's timestamp authority, which has the key of the file."""

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                Path("query").write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
                shell(REPLY)
                self.send_response(200)
                self.send_header("Content-Type", "application/timestamp-reply")
                self.end_headers()
                self.wfile.write(Path("reply").read_bytes())

        Path("tsa.cnf").write_text(TIMESTAMPS)
        with HTTPServer(("127.0.0.1", 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            yield f"http://127.0.0.1:{server.server_port}"
            server.shutdown()

    @pytest.mark.programs
    def test_a_strict_jarsigner_accepts_a_signer_of_a_declared_ca_and_a_timestamp(self, save, tmp_path, authority):
        lines = "key.top = rsa 2048 purpose=ca\nkey.signer = rsa 2048 purpose=codeSigning issuer=top\n"
        file = save(f"user.app = test-password\nkeystore-password = changeit\n{self.LINES}{lines}")
        run(
            tmp_path / "home",
            {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password"},
            "init",
            "--properties",
            file,
            "--keep-login",
        )

        printed = typed(
            tmp_path / "home",
            f""". home/env.sh
            store="-keystore $HSMBRIDGE_KEYSTORE -storetype CloudHSM"
            hsmbridge keytool -exportcert -rfc -alias tsa $store -file tsa.pem
            jar cf app.jar tsa.cnf
            hsmbridge jarsigner $store -tsa {authority} app.jar signer
            jarsigner -verify -strict -verbose -certs -keystore "$HSMBRIDGE_TRUSTSTORE" -storepass anything app.jar""",
        )

        assert "jar verified.\n" in printed
        assert 'Timestamped by "CN=tsa"' in printed
        assert "X.509, CN=top" in printed
