"""The jar of client SDK 3 stops each way in. tests/examples/test_sdk3_builds.py tries the remedies in real builds."""

from dataclasses import replace

import pytest

from junit.runs import HERE, jars_of
from support.docs.messages import quoted
from support.needs import needs
from support.sdk3_jar import MARK, NAME, sdk3_jar
from support.short_lived import compile_java

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["oldest", "newest"], indirect=True)]

STOPPED = f"{NAME} {quoted('has CaviumProvider').text}, the provider of client SDK 3"


@pytest.fixture(scope="module")
def libraries(compiled, tmp_path_factory):
    """The stand-in, and the tests that use it."""
    jar = sdk3_jar(tmp_path_factory)
    against = [jar, compiled, *jars_of("compiled")]
    return [jar, compile_java(HERE / "sdk3", tmp_path_factory.mktemp("tests"), libraries=against)]


@pytest.fixture
def build(junit, libraries, tmp_path):
    return replace(junit, jars=[*junit.jars, *libraries], project=tmp_path)


def test_the_file_stops_the_run_before_any_test_code(build):
    run = build.run("WithSdk3$Plain", file="")

    assert STOPPED in run.end
    assert run.count() == 0
    assert not (build.project / MARK).exists()


@pytest.mark.parametrize("name", ["Annotated", "AnnotatedMethod", "Temporary", "WithoutContextLoader"])
def test_without_the_file_a_test_stops_where_it_asks_for_hsmbridge(build, name):
    run = build.run(f"WithSdk3${name}")

    assert STOPPED in str(run.failures())
    assert not (build.project / MARK).exists()


def test_a_run_that_does_not_use_hsmbridge_is_left_alone(build):
    run = build.run("WithSdk3$Plain")

    assert run.marks("WithSdk3$Plain.") == {"runs": "."}
    assert (build.project / MARK).exists()


def test_the_property_lets_sdk_3_connect_as_the_message_warns(build):
    stopped = build.run("WithSdk3$Plain", file="")
    allowed = build.run("WithSdk3$Plain", file="", options=["-Dhsmbridge.sdk3.unused=true"])

    assert "hsmbridge.sdk3.unused=true" in stopped.end
    assert "Nothing then keeps SDK 3 away from a real cluster." in stopped.end
    assert allowed.marks("WithSdk3$Plain.") == {"runs": "."}
    assert (build.project / MARK).exists()
