"""The libraries for tokens."""

from functools import partial

import pytest

from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in, run_with_other_versions
from support.docs.messages import quoted
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn")]

FOLDER = HERE / "tokens"

nimbus = partial(Trial, "Nimbus", "nimbus-jose-jwt")
spring = partial(Trial, "Spring Security", "spring-security-oauth2-jose")
server = partial(Trial, "Spring Authorization Server", "spring-security-oauth2-authorization-server")
jjwt = partial(Trial, "jjwt", "jjwt-api")
auth0 = partial(Trial, "Auth0's java-jwt", "java-jwt")
jose4j = partial(Trial, "jose4j", "jose4j")

TRIALS = (
    nimbus("sign RS256 and HS256", "NimbusTest.signsRs256AndHs256"),
    nimbus(
        "sign PS256",
        "NimbusTest.signsPs256",
        Result.FAILS,
        "key-in-other-provider",
        "NimbusRemedyTest.signsAlike",
        "tokens/HsmJwsSigners.java",
    ),
    nimbus(
        "sign ES256",
        "NimbusTest.signsEs256",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        "NimbusRemedyTest.signsAlike",
        "tokens/HsmJwsSigners.java",
    ),
    nimbus(
        "publish keys from the keystore",
        "NimbusTest.loadsJwkSet",
        Result.FAILS,
        "null-encoding",
        "SpringRemedyTest.loadsAlike",
        "tokens/HsmJwks.java",
    ),
    nimbus(
        "decrypt RSA-OAEP-256",
        "NimbusTest.decryptsRsa",
        Result.FAILS,
        "session-keys-never-destroyed",
        "NimbusRemedyTest.decryptsRsaAlike",
        "tokens/HsmRsaDecrypter.java",
    ),
    nimbus(
        "decrypt ECDH-ES",
        "NimbusTest.decryptsEcdh",
        Result.FAILS,
        "ecdh-plain-key",
        "EcdhRemedyTest.decryptsAlikeWithNimbus",
        "tokens/HsmEcdhDecrypter.java",
        is_alone=True,
    ),
    nimbus("decrypt `dir`", "NimbusTest.decryptsDirectly"),
    nimbus(
        "decrypt A256KW", "NimbusTest.decryptsKeyWrap", Result.FAILS, "null-encoding", "", "#tokens-under-an-aes-key"
    ),
    spring(
        "sign RS256",
        "SpringSecurityTest.signsRs256",
        Result.FAILS,
        "null-encoding",
        "SpringRemedyTest.servesTokensAndKeys",
        "tokens/HsmJwks.java",
    ),
    spring(
        "sign PS256 and ES256",
        "SpringSecurityTest.signsEs256",
        Result.FAILS,
        "null-encoding",
        "SpringRemedyTest.encodesAlike",
        "tokens/HsmJwtEncoder.java",
        link="tokens/HsmJwks.java",
    ),
    spring(
        "sign HS256",
        "SpringSecurityTest.signsHs256",
        Result.FAILS,
        "null-encoding",
        "SpringRemedyTest.macsAlike",
        "tokens/HsmJwtEncoder.java",
    ),
    server(
        "issue tokens and publish keys",
        "SpringSecurityTest.servesTokensAndKeys",
        Result.FAILS,
        "null-encoding",
        "SpringRemedyTest.servesTokensAndKeys",
        "tokens/HsmJwks.java",
    ),
    jjwt("sign RS256", "JjwtTest.signsRs256"),
    jjwt(
        "sign PS256",
        "JjwtTest.signsPs256",
        Result.FAILS,
        "key-in-other-provider",
        "JjwtRemedyTest.signsAlike",
        "tokens/HsmJjwt.java",
    ),
    jjwt(
        "sign ES256",
        "JjwtTest.signsEs256",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        "JjwtRemedyTest.signsAlike",
        "tokens/HsmJjwt.java",
    ),
    jjwt(
        "sign HS256",
        "JjwtTest.signsHs256",
        Result.FAILS,
        "",
        "JjwtRemedyTest.macsAlike",
        "tokens/HsmJjwtMac.java",
        message="Unable to determine a suitable MAC",
    ),
    jjwt("publish keys", "JjwtTest.publishesKeys"),
    jjwt(
        "decrypt RSA-OAEP-256",
        "JjwtTest.decryptsRsa",
        Result.FAILS,
        "null-encoding",
        "JjwtRemedyTest.decryptsRsaAlike",
        "tokens/HsmRsaOaep.java",
    ),
    jjwt(
        "decrypt ECDH-ES",
        "JjwtTest.decryptsEcdh",
        Result.FAILS,
        "ecdh-plain-key",
        "EcdhRemedyTest.decryptsAlikeWithJjwt",
        "tokens/HsmJjwt.java",
        is_alone=True,
    ),
    jjwt(
        "decrypt `dir` and A256KW",
        "JjwtTest.decryptsDirectly",
        Result.FAILS,
        "null-encoding",
        "",
        "#tokens-under-an-aes-key",
        link="tokens/HsmRsaOaep.java",
    ),
    auth0("sign RS256", "Auth0Test.signsRs256"),
    auth0(
        "sign PS256",
        "Auth0Test.signsPs256",
        Result.FAILS,
        "key-in-other-provider",
        "Auth0RemedyTest.signsAlike",
        "tokens/HsmSignature.java",
    ),
    auth0(
        "sign ES256",
        "Auth0Test.signsEs256",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        "Auth0RemedyTest.signsAlike",
        "tokens/HsmSignature.java",
    ),
    auth0(
        "sign HS256",
        "Auth0Test.signsHs256",
        Result.FAILS,
        "null-encoding",
        "Auth0RemedyTest.macsAlike",
        "tokens/HsmHmac.java",
        link="",
    ),
    jose4j("sign RS256 and HS256", "Jose4jTest.signsRs256AndHs256"),
    jose4j(
        "sign PS256",
        "Jose4jTest.signsPs256",
        Result.FAILS,
        "key-in-other-provider",
        "Jose4jRemedyTest.signsAlike",
        "tokens/HsmJose4j.java",
    ),
    jose4j(
        "sign ES256",
        "Jose4jTest.signsEs256",
        Result.MAY_FAIL,
        "provider-by-key-ec",
        "Jose4jRemedyTest.signsAlike",
        "tokens/HsmJose4j.java",
    ),
    jose4j("publish keys", "Jose4jTest.publishesKeys"),
    jose4j(
        "decrypt RSA-OAEP-256",
        "Jose4jTest.decryptsRsa",
        Result.FAILS,
        "null-encoding",
        "Jose4jRemedyTest.decryptsRsaAlike",
        "tokens/HsmJose4j.java",
    ),
    jose4j(
        "decrypt ECDH-ES",
        "Jose4jTest.decryptsEcdh",
        Result.FAILS,
        "ecdh-plain-key",
        "EcdhRemedyTest.decryptsAlikeWithJose4j",
        "tokens/HsmJose4j.java",
        is_alone=True,
    ),
    jose4j(
        "decrypt `dir` and A256KW",
        "Jose4jTest.decryptsDirectly",
        Result.FAILS,
        "null-encoding",
        "",
        "#tokens-under-an-aes-key",
        link="tokens/HsmJose4j.java",
    ),
)

# The manual or a remedy's header says these too, but they have no row of their own.
VARIANTS = (
    *(
        library(
            "decrypt RSA-OAEP-256 with A256CBC-HS512",
            f"{name}Test.decryptsRsaWithLongKey",
            Result.FAILS,
            "unsupported-key",
            f"{name}RemedyTest.decryptsRsaAlike",
            f"tokens/{remedy}.java",
        )
        for library, name, remedy in (
            (nimbus, "Nimbus", "HsmRsaDecrypter"),
            (jjwt, "Jjwt", "HsmRsaOaep"),
            (jose4j, "Jose4j", "HsmJose4j"),
        )
    ),
    nimbus("JWK.load", "NimbusTest.loadsJwk", Result.FAILS, "null-encoding"),
    nimbus("RSAKey.load", "NimbusTest.loadsRsaKey", Result.FAILS, "null-encoding"),
    nimbus("ECKey.load", "NimbusTest.loadsEcKey", Result.FAILS, "null-encoding"),
    nimbus("decrypt A128CBC-HS256", "NimbusTest.decryptsRsaWithCbc", Result.FAILS, "null-encoding"),
    nimbus("encrypt `dir`", "NimbusTest.encryptsDirectly"),
    nimbus("`dir` with a key of another length", "NimbusTest.encryptsDirectlyWithTheWrongLength"),
    nimbus("`dir` with much data", "NimbusTest.encryptsTooMuchDirectly", Result.FAILS, "too-much-data"),
    nimbus("`dir` with CBC", "NimbusTest.encryptsDirectlyWithCbc", Result.FAILS, message="is not supported"),
    spring("in place of withKeyPair", "SpringSecurityTest.signsLikeWithKeyPair"),
    spring("sign PS256", "SpringSecurityTest.signsPs256", Result.FAILS, "null-encoding"),
    spring(
        "sign PS256 with a handle", "SpringSecurityTest.signsPs256WithHandle", Result.FAILS, "key-in-other-provider"
    ),
    spring(
        "sign ES256 with a handle", "SpringSecurityTest.signsEs256WithHandle", Result.MAY_FAIL, "provider-by-key-ec"
    ),
    spring(
        "sign a long token",
        "SpringSecurityTest.signsTooLongAToken",
        Result.FAILS,
        "too-much-data",
        message="JwtEncodingException",
    ),
    jjwt("decrypt A256KW", "JjwtTest.decryptsKeyWrap", Result.FAILS, "null-encoding"),
    auth0(
        "verify a long token",
        "Auth0Test.verifiesTooLongAToken",
        Result.FAILS,
        "too-much-data",
        message="SignatureVerificationException",
    ),
    jose4j("decrypt A256KW", "Jose4jTest.decryptsKeyWrap", Result.FAILS, "short-names"),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


def test_the_remedies_for_spring_work_on_the_oldest_boot(compiled, tmp_path):
    classes = ("SpringRemedyTest", "Twins", "HsmJwks", "HsmJwtEncoder")

    check_comparison(classes[0], run_with_other_versions(FOLDER / "oldest-boot", classes, compiled, tmp_path))


def test_the_encoder_for_spring_does_not_read_the_key_for_each_token(outcomes):
    assert "attributes-for-each-operation" not in outcomes["SpringRemedyTest.encodesAlike"].findings()


@pytest.mark.parametrize("variant", VARIANTS, ids=str)
def test_the_variant_ends_as_the_manual_says(variant, outcomes):
    check_trial(variant, outcomes)


def test_the_remedies_quote_real_messages(outcomes):
    check_messages(TRIALS, outcomes)


def test_the_page_for_trouble_quotes_the_null_pointers(outcomes):
    traces = {test: outcome.trace for test, outcome in outcomes.items()}
    with_cbc = traces["NimbusTest.decryptsRsaWithCbc"]

    for test in ("NimbusTest.loadsJwkSet", "SpringSecurityTest.signsRs256", "SpringSecurityTest.servesTokensAndKeys"):
        quoted('NullPointerException: … because "bigInt" is null').assert_in(traces[test])
    quoted('NullPointerException: … because "key" is null').assert_in(traces["SpringSecurityTest.signsHs256"])
    quoted('NullPointerException: … because "secretKeyBytes" is null').assert_in(with_cbc)
    for test in ("Jose4jTest.decryptsRsa", "Jose4jTest.decryptsDirectly", "Jose4jTest.decryptsKeyWrap"):
        quoted('NullPointerException: … because "rawCek" is null').assert_in(traces[test])


def test_the_page_for_trouble_quotes_the_errors_of_ps256(outcomes):
    traces = {library: outcomes[f"{library}Test.signsPs256"].trace for library in ("Nimbus", "Jjwt", "Auth0", "Jose4j")}
    traces["Spring"] = outcomes["SpringSecurityTest.signsPs256WithHandle"].trace

    quoted("JOSEException: Invalid private RSA key").assert_in(traces["Nimbus"])
    quoted("Failed to sign the JWT -> Invalid private RSA key").assert_in(traces["Spring"])
    quoted("Unable to compute PS256 signature").assert_in(traces["Jjwt"])
    quoted("The Token's Signature couldn't be generated").assert_in(traces["Auth0"])
    quoted("The given key (algorithm=RSA) is not valid for RSASSA-PSS").assert_in(traces["Jose4j"])
    for trace in traces.values():
        quoted("Can not access private key components").assert_in(trace)
        quoted('NullPointerException: … getPrimeExponentP()" is null').assert_in(trace)


def test_the_page_for_trouble_quotes_the_other_errors(outcomes):
    traces = {test: outcome.trace for test, outcome in outcomes.items()}

    quoted("Unable to determine a suitable MAC or Signature algorithm").assert_in(traces["JjwtTest.signsHs256"])
    quoted("The Secret cannot be null").assert_in(traces["Auth0Test.signsHs256"])
    quoted("The Key Encryption Key length must be 128 bits").assert_in(traces["NimbusTest.decryptsKeyWrap"])
    for test in ("JjwtTest.decryptsRsa", "JjwtTest.decryptsDirectly", "JjwtTest.decryptsKeyWrap"):
        quoted("WeakKeyException: … The provided key has a length of 0 bits").assert_in(traces[test])
    for test in ("NimbusTest.decryptsEcdh", "JjwtTest.decryptsEcdh", "Jose4jTest.decryptsEcdh"):
        quoted("ECDH without a KDF is off").assert_in(traces[test])
