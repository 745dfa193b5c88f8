"""A provider that the JDK creates by itself connects at its first use, and never harms the JVM."""

import re
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from bridge.production.collection import collect
from support.client_trees import Tree, running_cluster
from support.docs.messages import quoted
from support.jdk_choice import jdks
from support.short_lived import QUICK_START

PROVIDER = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"
EVERY_JDK = pytest.mark.parametrize("jdk", jdks(), ids=lambda home: home.name)


class Jvm:
    """Runs the class Server with a tree's jar."""

    def __init__(self, tree: Tree, classes: Path, jdk: Path) -> None:
        self.tree = tree
        self.command = [jdk / "bin/java", *QUICK_START, "-cp", f"{tree.jar}:{classes}:{tree.root.parent}"]
        security = (jdk / "conf/security/java.security").read_text()
        self.own_providers = re.findall(r"^security\.provider\.\d+=(.*)", security, re.MULTILINE)

    def register(self, *, first: tuple[str, ...] = (), last: tuple[str, ...] = ()) -> None:
        providers = enumerate([*first, *self.own_providers, *last], 1)
        file = self.tree.root.with_name("java.security")
        file.write_text("".join(f"security.provider.{number}={name}\n" for number, name in providers))
        self.command.append(f"-Djava.security.properties={file}")

    def outcomes(self, *steps: str, **variables: str) -> list[str]:
        lines = self.tree.ok(*self.command, "Server", *steps, **variables).splitlines()
        return [line.partition(": ")[2] for line in lines]


@pytest.fixture
def jvm(tree: Tree, classes: Path) -> Jvm:
    return Jvm(tree, classes, find_jdk())


@EVERY_JDK
@pytest.mark.parametrize(
    ("position", "name"), [("last", PROVIDER), ("first", PROVIDER), ("last", "CloudHSM"), ("first", "CloudHSM")]
)
def test_a_jvm_that_uses_tls_first_keeps_tls_and_the_provider(tree, classes, jdk, position, name):
    jvm = Jvm(tree, classes, jdk)
    jvm.register(**{position: (name,)})

    assert jvm.outcomes("tls", "keystore", "generate", "tls") == ["OK", "false", "AES", "OK"]
    assert tree.log("jce").count("Connected to") == 1
    assert "ERROR" not in tree.log("jce")


@EVERY_JDK
def test_the_default_tls_context_takes_its_keys_from_the_hsm(new_tree, classes, jdk):
    jvm = Jvm(new_tree, classes, jdk)
    jvm.register(last=(PROVIDER,))
    jvm.command += ["-Djavax.net.ssl.keyStoreType=CLOUDHSM", "-Djavax.net.ssl.keyStore=NONE"]

    # JSSE reads every key, and in the shared cluster other tests leave several with one label.
    with running_cluster() as own:
        new_tree.use(own)
        assert jvm.outcomes("tls") == ["OK"]
    assert new_tree.log("jce").count("Connected to") == 1


@EVERY_JDK
def test_a_jvm_that_never_needs_the_hsm_does_not_connect(tree, classes, jdk):
    jvm = Jvm(tree, classes, jdk)
    jvm.register(first=(PROVIDER,))

    assert jvm.outcomes("software", "tls", "providers") == ["OK", "OK", "CloudHSM"]
    assert jvm.tree.log("jce") == ""


def test_a_search_for_other_providers_does_not_connect(jvm):
    jvm.register(last=("Server$Neighbour",))

    assert jvm.outcomes("tls", "services", "providers") == ["OK", "true", "Neighbour"]
    assert jvm.tree.log("jce") == ""


def test_a_later_provider_that_probes_for_an_algorithm_stays(jvm):
    jvm.register(first=(PROVIDER,), last=("Server$Neighbour",))

    assert jvm.outcomes("providers") == ["CloudHSM Neighbour"]


def test_a_provider_that_wraps_ours_can_use_it_in_its_constructor(jvm):
    jvm.register(last=("Server$Wrapper",))

    assert jvm.outcomes("providers", "tls") == ["Wrapper", "OK"]


def test_a_provider_that_wraps_ours_does_not_harm_tls(jvm):
    jvm.register(last=("Server$Wrapper",))

    assert jvm.outcomes("tls", "new") == ["OK", "CloudHSM"]


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [(("set-login", "providers", "clear-login"), "AES"), (("providers", "set-login"), "Log in first")],
)
def test_the_system_properties_count_as_they_were_when_the_jdk_created_it(jvm, steps, outcome):
    jvm.register(last=(PROVIDER,))

    assert outcome in jvm.outcomes(*steps, "generate", HSM_USER="")[-1]


def test_a_small_jre_logs_no_error(jvm):
    jvm.command += ["--limit-modules", "java.logging,jdk.crypto.ec"]

    assert jvm.outcomes("new") == ["CloudHSM"]
    assert "ERROR" not in jvm.tree.log("jce")


def test_a_failure_is_logged_once_and_removes_only_the_provider(jvm):
    jvm.register(last=(PROVIDER,))

    first, second, *others = jvm.outcomes("keystore", "keystore", "providers", "tls", HSM_USER="nobody")

    assert re.match(r".*KeyStoreException: CLOUDHSM not found <- .*no crypto-user 'nobody'", first)
    quoted("CLOUDHSM not found").assert_in(second)
    assert others == ["", "OK"]
    assert jvm.tree.log("jce").count("There is no provider CloudHSM") == 1


def test_the_program_can_log_in(jvm):
    jvm.register(last=(PROVIDER,))

    assert jvm.outcomes("tls", "login", "generate", HSM_USER="") == ["OK", "OK", "AES"]


def test_a_login_without_a_handler_takes_that_of_the_security_property(jvm, cluster):
    jvm.register(last=(PROVIDER,))

    assert jvm.outcomes("default-handler", "generate", HSM_USER="", HANDLER="Server$Handler") == ["OK", "AES"]
    assert "default-callback-handler" in {use.name for use in collect(cluster.home)}


@pytest.mark.parametrize("name", ["Missing", "Server"])
def test_an_unusable_default_handler_is_named(jvm, name):
    jvm.register(last=(PROVIDER,))

    (outcome,) = jvm.outcomes("default-handler", HSM_USER="", HANDLER=name)

    assert f"LoginException: The handler {name} of the security property" in outcome


def test_a_login_is_refused_beside_system_credentials(jvm):
    jvm.register(last=(PROVIDER,))

    quoted("Explict login unavailable").assert_in(jvm.outcomes("login")[0])


def test_a_login_without_an_hsm_throws_a_login_exception(new_tree, classes):
    jvm = Jvm(new_tree, classes, find_jdk())
    jvm.register(last=(PROVIDER,))

    assert re.match(r".*\.LoginException: .*Config key hostname has invalid value", jvm.outcomes("login")[0])


def test_it_signs_with_a_session_key_of_the_programs_own_provider(jvm):
    jvm.register(last=(PROVIDER,))

    assert jvm.outcomes("own-key") == ["CloudHSM"]


def test_the_strict_mode_refuses_the_first_request(jvm):
    jvm.register(last=(PROVIDER,))

    assert "ecdsa-p1363" in jvm.outcomes("p1363", HSMBRIDGE_AS_AWS="true")[0]


@pytest.mark.parametrize("step", ["new", "plugin"])
def test_the_constructor_throws_in_a_program(jvm, step):
    services = jvm.tree.root.with_name("META-INF") / "services"
    services.mkdir(parents=True)
    (services / "java.lang.Runnable").write_text("Server$Plugin\n")
    jvm.register(last=(PROVIDER,))

    assert "FailedLoginException" in jvm.outcomes(step, HSM_USER="nobody")[0]
