"""Programs with their own start-up code, with hsmbridge.properties and without. See ``cases/Applications.java``."""

from datetime import UTC, datetime

import pytest
from cryptography.hazmat.primitives.serialization import Encoding

from bridge.ca.certificates import Issuer
from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["newest"], indirect=True)]

PASSING = {"Servers": 7, "FrameworkFirst": 1, "Keeping": 1, "Pkcs11": 1}
FAILING = ("Straying", "InFipsMode", "WithKms", "Switches")


@pytest.fixture(scope="module", params=["", None], ids=["file", "no file"])
def file(request):
    return request.param


@pytest.fixture(scope="module")
def run(junit, file):
    for name, title in {"production": "Production", "container": "hsmbridge customer"}.items():
        authority = Issuer.new(datetime.now(UTC), title).certificate
        (junit.project / f"{name}.crt").write_bytes(authority.public_bytes(Encoding.PEM))
    return junit.run(*(f"Applications${name}" for name in (*PASSING, *FAILING)), file=file)


def trace_of(run, test):
    (trace,) = run.traces[f"Applications${test}"]
    return trace


@pytest.mark.parametrize(("name", "tests"), PASSING.items())
def test_the_class_passes(run, name, tests):
    traces = [trace for test, each in run.traces.items() if test.startswith(f"Applications${name}") for trace in each]

    assert traces == [""] * tests


def test_the_provider_of_another_cluster_fails_the_test_that_uses_it(run):
    assert "This test has used the provider of another class" in trace_of(run, "Straying.generatesTripleDes")
    assert "(ecdsa-p1363)" in trace_of(run, "Straying.swallowsTheRefusal")
    assert trace_of(run, "Straying.usesItsOwn") == ""


def test_an_annotation_that_only_sets_the_level_keeps_the_cluster(run):
    trace = trace_of(run, "InFipsMode.onlySetsTheLevel")

    assert "(fips-triple-des)" in trace
    assert "Finding(" not in trace


def test_a_finding_of_kms_fails_its_test(run):
    assert "(rsa-aes-for-secrets)" in trace_of(run, "WithKms.causesAFinding")
    assert "(rsa-aes-for-secrets)" in trace_of(run, "WithKms.hasItsOwnEndpoint")
    assert trace_of(run, "WithKms.accepts") == ""
    assert trace_of(run, "WithKms.onlyCreatesAKey") == ""


def test_a_switch_is_on_where_a_test_says_so_and_the_failure_shows_how(run, file):
    line = '@CloudHsmTest(configureJce = "%s")' if file is None else "configure-jce = %s"

    assert trace_of(run, "Switches.areOn") == ""
    assert line % "--enable-ecdh-without-kdf" in trace_of(run, "Switches.areOff")
    assert "hsmbridge configure" not in trace_of(run, "Switches.areOff")


@pytest.fixture(scope="module")
def registering(junit, file):
    return junit.run("Applications$Registering", "Applications$FirstForAll", file=file)


@pytest.mark.parametrize(
    ("test", "runs"), [("getsItsPosition", 6), ("isToldItsPosition", 2), ("replacesNothingByCreatingAProvider", 1)]
)
def test_a_program_registers_its_provider_as_in_a_new_jvm(registering, test, runs):
    assert registering.traces[f"Applications$Registering.{test}"] == [""] * runs


def test_a_provider_that_is_put_first_does_the_work_and_is_judged(registering):
    traces = registering.traces["Applications$FirstForAll.encryptsTooMuch"]

    assert ["This would fail in production." in trace for trace in traces] == [True, True], traces


@pytest.fixture(scope="module")
def without_file(junit):
    names = ("InTheWay", "AfterTheStaticInitializer", "Spying", "Replacing", "InitializedEarly", "WithoutAnnotation")
    return junit.run(*(f"Applications${name}" for name in names))


def test_a_program_registers_its_provider_in_the_place_of_the_annotations(without_file):
    assert without_file.marks("Applications$InTheWay.") == {
        "logsIn": "F",
        "putsItsProviderFirst": ".",
        "seesTheProviderLastAgain": ".",
        "startsInAStaticInitializer": "..",
    }


def test_the_next_class_does_not_get_the_provider_of_a_static_initializer(without_file):
    assert trace_of(without_file, "AfterTheStaticInitializer.seesTheProviderLastAgain") == ""
    assert without_file.errors.count("WARNING: A static initializer has registered the provider") == 1


def test_a_proxy_for_the_programs_provider_takes_that_place_too(without_file):
    assert without_file.traces["Applications$Spying.registersAProxy"] == ["", ""]


def test_a_bare_annotation_replaces_the_one_around_it(without_file):
    assert trace_of(without_file, "Replacing.hasTheDefaultCluster") == ""


def test_a_class_that_is_initialized_before_the_extension_does_not_dial(without_file):
    assert trace_of(without_file, "InitializedEarly.hasNotDialled") == ""


def test_a_login_that_the_annotation_prevents_names_the_file(without_file):
    message = trace_of(without_file, "InTheWay.logsIn").partition("\n")[0]

    assert "@CloudHsmTest has set them" in message
    assert "hsmbridge.properties" in message


def test_a_test_without_an_hsm_is_not_advised_to_make_a_lasting_one(without_file):
    trace = trace_of(without_file, "WithoutAnnotation.createsAProvider")

    assert "hsmbridge.properties" in trace
    assert "init`" not in trace


def test_a_test_dials_its_temporary_hsm_and_asserts_for_itself(without_file):
    assert trace_of(without_file, "WithoutAnnotation.assertsForItself") == ""
