"""The libraries for TLS. Their tests try TLS 1.2 and 1.3, with an RSA key unless they name EC."""

import pytest

from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in, run_trials, run_with_other_versions
from support.docs.messages import quoted
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn")]

FOLDER = HERE / "tls"
OLDEST_BOOT = FOLDER / "oldest-boot"
# Neither option touches what the other does, so their remedies share a JVM.
OPTIONS = ("-Djava.security.properties={remedies}/preferred.security", "@{remedies}/grpc.options")
BOTH_ENDS = "TLS server and client"
KEY_MANAGER = ("JDK key manager", "")
JDK_CLIENT = ("JDK HttpClient", "")
APACHE = ("Apache HttpClient", "httpclient5")
TOMCAT = ("Tomcat", "tomcat-embed-core")
JETTY = ("Jetty", "jetty-server")
NETTY = ("Netty", "netty-handler")
KAFKA = ("Kafka", "kafka-clients")
GRPC = ("gRPC", "grpc-netty-shaded")


def with_ec_key(library: tuple[str, str], use: str, test: str) -> Trial:
    return Trial(
        *library,
        use,
        f"EcKeyTest.{test}",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        f"PreferredProviderTest.{test}",
        "tls/preferred.security",
        OPTIONS,
    )


TRIALS = (
    Trial(*TOMCAT, "TLS server", "TomcatTest.serves", see="tls/TomcatJsse.java"),
    Trial(
        *TOMCAT,
        "TLS server with Tomcat Native",
        "TomcatNativeTest.serves",
        Result.FAILS,
        "null-encoding",
        "TomcatNativeRemedyTest.keepsItsSettings",
        "tls/TomcatJsse.java",
        message="`TomcatJsse`",
        versions=OLDEST_BOOT.name,
    ),
    with_ec_key(TOMCAT, "TLS server, EC key", "tomcat"),
    Trial(*JETTY, "TLS server, a few handshakes", "JettyTest.serves"),
    with_ec_key(JETTY, "TLS server, EC key", "jetty"),
    Trial(
        *JETTY,
        "TLS server, many handshakes",
        "JettyTest.servesMany",
        Result.FAILS,
        "search-for-each-operation",
        "JettyRemedyTest.bearsLoad",
        "tls/HsmSslContextFactory.java",
    ),
    Trial(*KAFKA, "broker, a keystore file with one pair", "KafkaTest.servesWithItsOwnFile"),
    Trial(
        *KAFKA,
        "broker, a keystore file with several pairs",
        "KafkaTest.servesWithSeveralPairs",
        Result.FAILS,
        remedied="KafkaTest.servesWithItsOwnFile",
        see="#kafka",
        message="SSL handshake failed",
    ),
    Trial(*APACHE, "TLS client", "ApacheClientTest.showsCertificate"),
    with_ec_key(APACHE, "TLS client, EC key", "apacheClient"),
    Trial(*JDK_CLIENT, "TLS client", "JdkClientTest.showsCertificate"),
    with_ec_key(JDK_CLIENT, "TLS client, EC key", "jdkClient"),
    Trial(
        *KEY_MANAGER,
        "TLS after `load(null, null)`",
        "JdkClientTest.loadsNoFile",
        Result.FAILS,
        "key-without-chain",
        "KeyStoreRemedyTest.servesAndCalls",
        "tls/TlsKeyStore.java",
    ),
    Trial(
        *KEY_MANAGER,
        "many handshakes with `PKIX`",
        "JdkClientTest.callsOftenWithPkix",
        Result.FAILS,
        "search-for-each-operation",
        "KeyStoreRemedyTest.pkixBearsLoad",
        "tls/TlsKeyStore.java",
    ),
    Trial(
        *NETTY,
        f"{BOTH_ENDS}: BoringSSL, key manager",
        "NettyTest.takesKeyManagers",
        Result.FAILS,
        "null-encoding",
        "NettyRemedyTest.servesAndCalls",
        "tls/NettyJdkTls.java",
    ),
    Trial(*NETTY, f"{BOTH_ENDS}: BoringSSL, RSA `PrivateKey`", "NettyTest.takesRsaKey"),
    with_ec_key(NETTY, f"{BOTH_ENDS}: BoringSSL, EC `PrivateKey`", "nettyWithBoringSsl"),
    with_ec_key(NETTY, f"{BOTH_ENDS}: the JDK's TLS, key manager, EC key", "nettyWithJdk"),
    Trial(
        *NETTY,
        f"{BOTH_ENDS}: the JDK's TLS, `PrivateKey`",
        "NettyTest.takesKeyWithJdk",
        Result.FAILS,
        "key-in-other-provider",
        "NettyRemedyTest.servesAndCalls",
        "tls/NettyJdkTls.java",
    ),
    Trial(
        *GRPC,
        f"{BOTH_ENDS}: `Tls…Credentials`",
        "GrpcTest.takesCredentials",
        Result.FAILS,
        "null-encoding",
        "GrpcWithoutBoringSslTest.takesCredentials",
        "tls/grpc.options",
        OPTIONS,
        link="tls/GrpcJdkTls.java",
    ),
    Trial(
        *GRPC,
        f"{BOTH_ENDS}: `GrpcSslContexts`",
        "GrpcTest.takesContexts",
        Result.FAILS,
        "null-encoding",
        "GrpcRemedyTest.servesAndCalls",
        "tls/GrpcJdkTls.java",
    ),
    with_ec_key(GRPC, f"{BOTH_ENDS}: the JDK's TLS, EC key", "grpcWithJdk"),
)


@pytest.fixture(scope="module")
def outcomes(compiled, tmp_path_factory):
    options = [f"-Djava.security.properties={FOLDER / 'rsa-key-exchange.security'}"]
    newest = run_trials(FOLDER, TRIALS, compiled, tmp_path_factory.mktemp("tls"), options)

    helpers = (
        "Clients",
        "Conduct",
        "Handshake",
        "Peer",
        "RevokingCa",
        "TlsKeyStore",
        "TomcatJsse",
        "TomcatTest",
        "Twin",
    )
    return newest | run_with_other_versions(OLDEST_BOOT, helpers, compiled, tmp_path_factory.mktemp("native"))


def case(value: Trial | str):
    """Return a trial or a class as a parameter, with what it needs."""
    return pytest.param(value, id=str(value), marks=[needs("libtcnative")] if "Native" in str(value) else [])


@pytest.mark.parametrize("trial", list(map(case, TRIALS)))
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize(
    "name",
    list(
        map(
            case,
            [
                *comparisons_in(FOLDER),
                *comparisons_in(OLDEST_BOOT),
                "PreferredProviderTest",
                "GrpcWithoutBoringSslTest",
            ],
        )
    ),
)
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


@pytest.mark.parametrize(
    "trial", [each for each in TRIALS if each.use.startswith(BOTH_ENDS) and each.result is Result.FAILS], ids=str
)
def test_both_the_server_and_the_client_fail(trial, outcomes):
    assert "Multiple Failures (2 failures)" in outcomes[trial.usual].trace


def test_tomcats_note_names_the_remedy_although_the_test_has_no_openssl(outcomes):
    """Production may have Tomcat Native where the tests do not."""
    remedy = outcomes["TomcatTest.serves"].findings()["null-encoding"]["remedy"]

    assert "Tomcat works without the key's bytes" in remedy
    assert "`TomcatJsse`" in remedy


def test_the_page_quotes_real_messages(outcomes):
    check_messages(TRIALS, outcomes)


def test_both_ends_print_their_errors_for_a_server_without_a_keystore_file(outcomes):
    trace = outcomes["JdkClientTest.serverLoadsNoFile"].trace

    quoted("Received fatal alert: handshake_failure").assert_in(trace)
    quoted("No available authentication scheme").assert_in(trace)
    quoted("no cipher suites in common").assert_in(trace)


def test_both_ends_print_their_errors_for_a_client_without_a_keystore_file(outcomes):
    trace = outcomes["JdkClientTest.clientLoadsNoFile"].trace
    alert_of_jdk_17 = quoted("Received fatal alert: bad_certificate")
    alert_of_jdk_25 = quoted("Received fatal alert: certificate_required")

    quoted("Empty client certificate chain").assert_in(trace)
    assert alert_of_jdk_17.is_in(trace) or alert_of_jdk_25.is_in(trace), trace


def test_the_page_for_trouble_quotes_the_errors_of_netty_and_grpc(outcomes):
    netty = outcomes["NettyTest.takesKeyManagers"].trace
    netty_with_key = outcomes["NettyTest.takesKeyWithJdk"].trace
    grpc = outcomes["GrpcTest.takesCredentials"].trace

    quoted("Received fatal alert: internal_error").assert_in(netty)
    quoted("failed to initialize the … SSL context").assert_in(netty_with_key)
    quoted("Key protection algorithm not found").assert_in(netty_with_key)
    quoted("UNAVAILABLE: io exception").assert_in(grpc)
    quoted("TLSV1_ALERT_INTERNAL_ERROR").assert_in(grpc)
    for trace in (netty, grpc):
        quoted("General OpenSslEngine problem").assert_in(trace)
        quoted("does not support encoding").assert_in(trace)


def test_the_jdk_chooses_among_several_pairs(outcomes):
    assert "expected: <TLSv1.3 CN=" in outcomes["JdkClientTest.hasSeveralPairs"].trace
