"""The libraries for TLS. Their tests try TLS 1.2 and 1.3, with an RSA key unless they name EC."""

import pytest

from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in
from support.docs.messages import quoted
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn")]

FOLDER = HERE / "tls"
NO_BORINGSSL = ("-Dio.grpc.netty.shaded.io.netty.handler.ssl.noOpenSsl=true",)
PREFERRED = ("-Djava.security.properties={remedies}/preferred.security",)
BOTH_ENDS = "TLS server and client"
KEY_MANAGER = ("JDK key manager", "")
JDK_CLIENT = ("JDK HttpClient", "")
APACHE = ("Apache HttpClient", "httpclient5")
TOMCAT = ("Tomcat", "tomcat-embed-core")
JETTY = ("Jetty", "jetty-server")
NETTY = ("Netty", "netty-handler")
GRPC = ("gRPC", "grpc-netty-shaded")


def with_ec_key(library: tuple[str, str], use: str, test: str) -> Trial:
    return Trial(
        *library,
        use,
        f"EcKeyTest.{test}",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        f"PreferredProviderTest.{test}",
        "tls-with-an-ec-key",
        PREFERRED,
    )


TRIALS = (
    Trial(*TOMCAT, "TLS server", "TomcatTest.serves", section="tomcat"),
    with_ec_key(TOMCAT, "TLS server, EC key", "tomcat"),
    Trial(*JETTY, "TLS server, a few handshakes", "JettyTest.serves"),
    with_ec_key(JETTY, "TLS server, EC key", "jetty"),
    Trial(
        *JETTY,
        "TLS server, many handshakes",
        "JettyTest.servesMany",
        Result.FAILS,
        "search-for-each-operation",
        "JettyTest.servesManyWithCopy",
        "jetty",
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
        "JdkClientTest.loadsFile",
        "tls-without-a-keystore-file",
    ),
    Trial(
        *KEY_MANAGER,
        "many handshakes with `PKIX`",
        "JdkClientTest.callsOftenWithPkix",
        Result.FAILS,
        "search-for-each-operation",
        "JdkClientTest.callsOftenWithSunX509",
        "the-pkix-key-manager",
    ),
    Trial(
        *NETTY,
        f"{BOTH_ENDS}: BoringSSL, key manager",
        "NettyTest.takesKeyManagers",
        Result.FAILS,
        "null-encoding",
        "NettyTest.takesKeyManagersWithJdk",
        "netty",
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
        "NettyTest.takesKeyManagersWithJdk",
        "netty",
    ),
    Trial(
        *GRPC,
        f"{BOTH_ENDS}: `Tls…Credentials`",
        "GrpcTest.takesCredentials",
        Result.FAILS,
        "null-encoding",
        "GrpcWithoutBoringSslTest.takesCredentials",
        "grpc",
        NO_BORINGSSL,
    ),
    Trial(
        *GRPC,
        f"{BOTH_ENDS}: `GrpcSslContexts`",
        "GrpcTest.takesContexts",
        Result.FAILS,
        "null-encoding",
        "GrpcTest.takesContextsWithJdk",
        "grpc",
    ),
    with_ec_key(GRPC, f"{BOTH_ENDS}: the JDK's TLS, EC key", "grpcWithJdk"),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


@pytest.mark.parametrize(
    "trial", [each for each in TRIALS if each.use.startswith(BOTH_ENDS) and each.result is Result.FAILS], ids=str
)
def test_both_the_server_and_the_client_fail(trial, outcomes):
    assert "Multiple Failures (2 failures)" in outcomes[trial.usual].trace


@pytest.mark.parametrize(
    "test", ["leavesSoftwareKeysToTheJdk", "leavesCertificatesToTheJdk", "signsOnceForEachHandshake"]
)
def test_preferring_cloudhsm_moves_no_other_work_into_the_hsm(test, outcomes):
    assert outcomes[f"PreferredProviderTest.{test}"].trace == ""


def test_tomcats_note_says_that_it_is_harmless(outcomes):
    assert "Tomcat works without them" in outcomes["TomcatTest.serves"].findings()["null-encoding"]["remedy"]


@pytest.mark.parametrize("test", ["admitsOnlyPartner", "admitsOnlyPartnerWithCopy"])
def test_jetty_admits_the_partner_and_no_stranger_with_and_without_the_remedy(test, outcomes):
    assert outcomes[f"JettyTest.{test}"].trace == ""


def test_a_program_can_still_pass_jettys_keystore_on_as_its_trust_store(outcomes):
    """With null there, Jetty would trust the JVM's default CAs."""
    assert outcomes["JettyTest.keepsKeyStoreUntilStart"].trace == ""


def test_jetty_admits_only_the_stranger_with_a_context_that_has_no_trust_managers(outcomes):
    assert outcomes["JettyTest.contextReplacesTrustStore"].trace == ""


@pytest.mark.parametrize("test", ["choosesByAlias", "choosesByHostName"])
def test_jetty_still_chooses_its_certificate_with_the_remedy(test, outcomes):
    assert outcomes[f"JettyTest.{test}"].trace == ""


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


def test_the_keystore_file_helps_both_ends(outcomes):
    assert outcomes["JdkClientTest.bothEndsLoadFile"].trace == ""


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


def test_the_jdk_chooses_among_several_pairs_unless_its_keystore_has_only_one(outcomes):
    assert "expected: <TLSv1.3 CN=" in outcomes["JdkClientTest.hasSeveralPairs"].trace
    assert outcomes["JdkClientTest.choosesOnePair"].trace == ""
