"""A plugin of pytest that sorts the tests into the suites of docs/development/tests.md, and among the workers."""

import pytest

from support.jdk_choice import depends_on_jdk
from support.needs import needs_of

_FOLDERS_OF_PROGRAMS = (
    "tests/aws/container/",
    "tests/client/",
    "tests/examples/",
    "tests/jvm/",
    "tests/locate/",
    "tests/platforms/",
    "tests/server/java_client/",
    "tests/tools/",
)
_BUILD_TOOLS = {"debootstrap", "gradle", "mvn"}
_BUILD_SECONDS = 3600
"""The time after which a build counts as hanging. It may first download a Debian, or compile the runtime."""

_SHARED_FOLDERS = {
    "tests/examples/test_new_debian.py": "runtime",
    "tests/runtime/": "runtime",
    "tests/aws/container/test_maven_repository.py": "maven",
    "tests/docs/": "maven",
    "tests/examples/": "maven",
}
"""The builds that share a folder, where a second worker would only wait: Maven's local repository, and the checkout's
own build. Other tests need Maven only to fetch their libraries, once."""

FOR_RELEASE = (
    "tests/aws/clients/",
    "tests/aws/cloudhsm/test_one_address.py",
    "tests/aws/console/test_browser.py",
    "tests/aws/container/test_control.py",
    "tests/aws/container/test_remedies.py",
    "tests/benchmarks/test_tasks.py",
    "tests/build/test_gradle.py",
    "tests/cli/commands/test_demo.py",
    "tests/cli/commands/test_import.py",
    "tests/cli/terminal/test_help_examples.py",
    "tests/cli/terminal/test_unusable_home.py",
    "tests/client/test_configure.py",
    "tests/client/test_engine.py",
    "tests/client/test_guide_apache.py",
    "tests/client/test_guide_replication.py",
    "tests/client/test_mistakes.py",
    "tests/client/test_mutual_tls.py",
    "tests/client/test_own_ca.py",
    "tests/client/test_parallel_configure.py",
    "tests/client/test_system.py",
    "tests/client/test_tomcat_guide.py",
    "tests/docs/test_ci_jobs.py",
    "tests/docs/test_container_block.py",
    "tests/docs/test_journey.py",
    "tests/docs/test_pages.py",
    "tests/docs/test_signing.py",
    "tests/examples/",
    "tests/jvm/test_endings.py",
    "tests/jvm/test_parameter_requests.py",
    "tests/jvm/test_signals.py",
    "tests/mutation/",
    "tests/pkcs11/test_relay.py",
    "tests/platforms/",
    "tests/probe/test_checks.py",
    "tests/probe/test_safety.py",
    "tests/release/",
    "tests/runtime/",
    "tests/server/test_resource_limits.py",
    "tests/speed/",
    "tests/testing/test_neighbours.py",
    "tests/testing/test_one_process.py",
    "tests/testing/test_plugin_class_path.py",
    "tests/testing/test_plugin_clients.py",
    "tests/testing/test_plugin_jvm.py",
    "tests/testing/test_plugin_patches.py",
    "tests/testing/test_plugin_projects.py",
    "tests/testing/test_plugin_properties.py",
    "tests/testing/test_plugin_reruns.py",
    "tests/testing/test_restart_drill.py",
    "tests/twin/test_kms.py",
)
"""The files and folders whose slow tests wait for ``.ci/run all``. Their quick and smoke tests stay in the gate.

Fill it from ``--file-times``. tests/build/test_suites.py says which folders must never be here.
"""

ONCE_IN_THE_GATE = (
    "tests/client/test_registered_provider.py",
    "tests/junit/test_applications.py",
    "tests/junit/test_drills.py",
    "tests/junit/test_engines.py",
    "tests/junit/test_extension.py",
    "tests/junit/test_file.py",
    "tests/junit/test_keys.py",
    "tests/junit/test_runners.py",
    "tests/junit/test_shared_file.py",
    "tests/junit/test_spring.py",
    "tests/junit/trials/",
    "tests/jvm/test_fallback.py",
    "tests/production/test_stories.py",
    "tests/provider/test_unnamed.py",
    "tests/testing/test_java.py",
    "tests/tools/test_exit_codes.py",
    "tests/tools/test_kept_login.py",
    "tests/tools/test_other_type.py",
    "tests/tools/test_piped_input.py",
    "tests/tools/test_release_year.py",
    "tests/tools/test_remedies.py",
    "tests/tools/test_saved_login.py",
    "tests/tools/test_shared_keystore.py",
    "tests/tools/test_strict.py",
)
"""The slowest of those that run on both JDKs. The gate has them on the default JDK, and the other one waits."""

_SLOWEST_FIRST = ("soak", "builds", "programs", "smoke", "quick")


def suite_of(item: pytest.Item) -> str:
    """Return the name of a test's suite. A quick test needs nothing optional, so no machine skips it."""
    marks = {mark.name for mark in item.iter_markers()}
    needs = needs_of(item)

    if "soak" in marks:
        return "soak"
    if "builds" in marks or needs & _BUILD_TOOLS:
        return "builds"

    starts_programs = "programs" in marks or item.nodeid.startswith(_FOLDERS_OF_PROGRAMS)
    if needs or (starts_programs and "smoke" not in marks):
        return "programs"
    return "quick"


def _waits_for_release(item: pytest.Item, suite: str) -> bool:
    is_slow = suite in ("programs", "builds")
    listed = FOR_RELEASE + ONCE_IN_THE_GATE if item.config.getoption("--other-jdk", False) else FOR_RELEASE
    return is_slow and item.nodeid.startswith(listed) and not item.get_closest_marker("smoke")


def pytest_itemcollected(item: pytest.Item) -> None:
    """Give a test the marks by which ``-m`` chooses it, and the group of tests that one worker runs."""
    suite = suite_of(item)
    item.add_marker(suite)
    if _waits_for_release(item, suite):
        item.add_marker("for_release")
    if depends_on_jdk(item):
        item.add_marker("jdk_dependent")

    group, _, _ = item.nodeid.partition("::")
    if suite == "builds":
        item.add_marker(pytest.mark.timeout(_BUILD_SECONDS))
        group = next((name for start, name in _SHARED_FOLDERS.items() if group.startswith(start)), group)
    item.add_marker(pytest.mark.xdist_group(group))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Begin with the files that have slow tests, which would otherwise run alone at the end."""
    ranks = {}
    for item in items:
        rank = next(rank for rank, mark in enumerate(_SLOWEST_FIRST) if item.get_closest_marker(mark))
        ranks[item.path] = min(rank, ranks.get(item.path, rank))

    items.sort(key=lambda item: ranks[item.path])
