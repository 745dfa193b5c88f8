"""The four ways to put the client's tree into the image of examples/production-image.

The manual's commands need a ``docker-compose`` of version 2 or newer.
"""

import json
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from bridge.jvm import find_jdk
from soak.containers import (
    APPLICATION,
    BASE,
    FOR_THE_IMAGE,
    NAME,
    build,
    has_image,
    podman,
    with_test_images,
    with_test_names,
)
from soak.docker_host import FOR_BRIDGES, DockerHost, docker_host
from soak.image_jars import PROGRAMS, class_path
from support.docs.pages import block
from support.examples.projects import EXAMPLES, REPOSITORY, SIGNATURE_IN_REPORT, SIGNED, copy_of, maven
from support.needs import needs

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800), needs(*FOR_THE_IMAGE, *FOR_BRIDGES, "mvn")]

TEMURIN = "docker.io/library/eclipse-temurin:21-jre"
PASSWORD = "password-of-signer"
PROJECT = {"COMPOSE_PROJECT_NAME": NAME}
AROUND_THE_FIELDS = """
import io.hsmbridge.testcontainers.HsmBridgeContainer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

class Fields {
  @interface Container {}

  %s

  public static void main(String[] args) {
    try (HSM; APP) {
      APP.waitingFor(Wait.forLogMessage("Signed.*", 1).withStartupTimeout(java.time.Duration.ofMinutes(5))).start();
      System.out.println(APP.getLogs());
    }
  }
}
"""


@pytest.fixture(scope="module")
def signer(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The production image, on a stand-in for its base unless that is here."""
    folder = tmp_path_factory.mktemp("signer")
    if not has_image(TEMURIN):
        install = "apt-get update && apt-get install --yes --no-install-recommends openjdk-21-jre-headless"
        (folder / "Containerfile").write_text(f"FROM {BASE}\nRUN {install}\n")
        build(TEMURIN, folder)

    project = copy_of("production-image", folder)
    maven(project, os.environ | {"JAVA_HOME": str(find_jdk())}, "package")
    name = build(APPLICATION, project)
    identifier = podman("inspect", "--format={{.Id}}", name).strip()  # a test builds another image of that name
    yield name
    podman("rmi", "--ignore", name, identifier)


@pytest.fixture
def host(tmp_path: Path) -> Iterator[DockerHost]:
    with docker_host(tmp_path) as machine:
        yield machine


@pytest.fixture
def network(host: DockerHost) -> Iterator[str]:
    """The option for a network. The container with the tests' name is removed with it."""
    host.run("docker", "network", "create", NAME)
    yield f"--network={NAME}"
    host.attempt("docker", "rm", "--force", "--volumes", NAME)
    host.run("docker", "network", "rm", NAME)


@contextmanager
def compose_project(host: DockerHost, folder: Path) -> Iterator[None]:
    """Check the health of the service hsm during a block, and remove what a failure leaves behind."""
    try:
        with host.checking_health(f"{NAME}-hsm-1"):
            yield
    finally:
        host.types(folder, "docker compose down --volumes --remove-orphans", HSM_PASSWORD=PASSWORD, **PROJECT)


def test_the_image_has_no_python_and_no_root(signer):
    look = "id -u; command -v python3 python; /opt/cloudhsm/bin/configure-jce 2>&1 || true"
    found = podman("run", "--rm", "--network=none", "--entrypoint=sh", signer, "-c", look)
    assert re.fullmatch(r"1001\n\S+ stands in for a program of AWS's client.*\n", found)


@needs("docker-compose")
def test_compose_mounts_the_tree(host, image, signer):
    compose = ("docker-compose", "--file", EXAMPLES / "production-image/compose.yaml", "--project-name", NAME)
    chosen = {"IMAGE": image, "SIGNER_IMAGE": signer, "HSM_PASSWORD": PASSWORD}
    try:
        # Create both containers first, as `up` does: Docker fills a volume at that time.
        host.run(*compose, "up", "--no-start", "--no-build", **chosen)
        hsm = host.run("docker", "ps", "--all", "--quiet", f"--filter=name={NAME}.hsm").strip()
        with host.checking_health(hsm):
            host.run(*compose, "up", "--detach", "--no-build", **chosen)
        application = host.run("docker", "ps", "--all", "--quiet", f"--filter=name={NAME}.signer").strip()
        status = host.run("docker", "wait", application)
        printed = host.attempt("docker", "logs", application)
        report = host.run("docker", "exec", hsm, "hsmbridge", "report", "--check")
        mode = host.run("docker", "exec", hsm, "hsmbridge", "status")
    finally:
        host.attempt(*compose, "down", "--volumes", **chosen)

    assert status == "0\n", printed
    assert SIGNED.search(printed.stdout)
    assert SIGNATURE_IN_REPORT.search(report), report
    assert "The HSM is strict" in mode, mode


@needs("docker-compose")
@pytest.mark.parametrize("with_test_ca", [False, True])
def test_the_steps_for_compose_sign_with_the_key_of_the_reader(host, signer, tmp_path, with_test_ca):
    (tmp_path / "compose.yaml").write_text(with_test_images(block("own-compose-file").text))
    if with_test_ca:
        host.types(tmp_path, block("own-test-ca").text)
        (tmp_path / "compose.override.yaml").write_text(block("own-compose-override").text)

    with compose_project(host, tmp_path):
        host.types(tmp_path, block("own-compose-keys").text, **PROJECT)
        printed = host.types(tmp_path, block("own-compose-run").text, **PROJECT)
        report = host.types(tmp_path, block("own-compose-report").text, **PROJECT)
        host.types(tmp_path, "docker compose down --volumes", **PROJECT)

    block("own-compose-run-output").assert_shows(printed)
    block("own-compose-report-output").assert_shows(report)
    assert "generate" not in report  # the application would replace a key that is gone


@needs("docker-compose")
def test_the_image_has_its_packages_and_configures_an_empty_tree(host, signer, tmp_path):
    (tmp_path / "compose.yaml").write_text(with_test_images(block("own-compose-file").text))
    (tmp_path / "compose.override.yaml").write_text(block("own-compose-override").text)
    host.types(tmp_path, block("own-test-ca").text)
    host.types(tmp_path, with_test_images(block("own-image-packages").text))

    with compose_project(host, tmp_path):
        host.types(tmp_path, block("own-compose-keys").text, **PROJECT)
        printed = host.types(tmp_path, block("own-compose-unconfigured").text, **PROJECT)

    assert SIGNED.search(printed)


@needs("docker-compose")
def test_the_example_with_moto_runs_as_its_readme_says(host, image, tmp_path):
    """The machine has no network, so the images are built first, and moto's is a stand-in."""
    project = copy_of("secrets-manager", tmp_path)
    install = "apt-get update && apt-get install --yes --no-install-recommends python3-venv && python3 -m venv /moto"
    (tmp_path / "Containerfile").write_text(
        f"FROM {BASE}\nRUN {install} && /moto/bin/pip install moto flask flask-cors\nENV PATH=/moto/bin:$PATH\n"
    )
    images = {"MOTO_IMAGE": build(f"{image}-moto", tmp_path), "ORDERS_IMAGE": build(f"{image}-orders", project)}
    lines = block("secrets-manager-run").text.splitlines(keepends=True)
    run = "".join(line for line in lines if not line.startswith("docker build"))
    commands = block("own-test-ca").text + run + block("secrets-manager-report").text

    try:
        with compose_project(host, project), host.checking_health(f"{NAME}-moto-1"):
            printed = host.types(project, commands, IMAGE=image, **images, **PROJECT)
    finally:
        podman("rmi", "--ignore", *images.values())

    block("secrets-manager-output").assert_shows(printed)
    assert SIGNATURE_IN_REPORT.search(printed), printed


@needs("docker-compose")
def test_compose_works_with_a_twin_and_an_address_in_place_of_the_cluster_id(host, signer, tmp_path):
    content = yaml.safe_load(with_test_images(block("own-compose-file").text))
    hsm, application = content["services"].values()
    hsm["volumes"].append("./production:/twin:ro")
    hsm["environment"]["HSMBRIDGE_TWIN"] = "/twin"
    application["entrypoint"] = ["sh", "-ec", "/opt/cloudhsm/bin/configure-jce -a hsm; java -jar signer.jar"]
    (tmp_path / "compose.yaml").write_text(yaml.safe_dump(content))

    attributes = {"label": "orders", "class": "private-key", "key-type": "ec", "curve": "secp256r1", "sign": True}
    key = {"key-info": {"key-owners": [{"username": "signer"}]}, "attributes": attributes}
    (tmp_path / "production").mkdir()
    (tmp_path / "production/keys.json").write_text(json.dumps({"matched_keys": [key]}))

    with compose_project(host, tmp_path):
        host.types(tmp_path, block("own-compose-keys").text.splitlines()[0], **PROJECT)
        printed = host.types(tmp_path, block("own-compose-run").text, **PROJECT)

    assert SIGNED.search(printed)


@needs("docker-compose")
def test_the_example_runs_as_its_readme_says(host, image, signer, tmp_path):
    project = copy_of("production-image", tmp_path)
    commands = with_test_images(block("production-image-run").text + block("production-image-report").text)
    # The machine has no network, and building `signer` has filled this repository.
    (project / ".mvn").mkdir()
    (project / ".mvn/maven.config").write_text(f"--offline\n-Dmaven.repo.local={REPOSITORY}\n")

    with compose_project(host, project):
        printed = host.types(project, commands, IMAGE=image, SIGNER_IMAGE=signer, JAVA_HOME=str(find_jdk()), **PROJECT)

    block("production-image-output").assert_shows(printed)
    assert SIGNATURE_IN_REPORT.search(printed), printed


def test_the_fields_for_testcontainers_run_the_image(host, image, signer, tmp_path):
    program = tmp_path / "Fields.java"
    program.write_text(AROUND_THE_FIELDS % with_test_images(block("testcontainers-own-image").text))

    assert SIGNED.search(host.run(find_jdk() / "bin/java", "-cp", class_path(image, tmp_path), program))


@pytest.mark.parametrize("kind", ["default", "own"])
def test_testcontainers_mounts_the_tree(host, image, signer, tmp_path, kind):
    volumes = podman("volume", "ls", "--quiet")
    program = PROGRAMS / "MountClient.java"

    printed = host.run(find_jdk() / "bin/java", "-cp", class_path(image, tmp_path), program, image, signer, kind)

    assert SIGNED.search(printed), printed
    assert "-Xbootclasspath/a:/opt/cloudhsm/lib/cloudhsm-jce.jar -Down=kept" in printed
    assert SIGNATURE_IN_REPORT.search(printed), printed
    assert podman("volume", "ls", "--quiet") == volumes


def test_an_init_container_writes_the_tree(host, network, image, signer, tmp_path):
    """Run the containers of the manifests as a kubelet would, since there is none."""
    objects = {each["kind"]: each for each in yaml.safe_load_all((EXAMPLES / "kubernetes/hsm.yaml").read_text())}
    (server,) = objects["Deployment"]["spec"]["template"]["spec"]["containers"]
    pod = yaml.safe_load((EXAMPLES / "kubernetes/app.yaml").read_text())["spec"]
    (installer,) = pod["initContainers"]
    (application,) = pod["containers"]
    hardened = ("--read-only", "--read-only-tmpfs=false", "--cap-drop=all", "--security-opt=no-new-privileges")

    empty_dir = tmp_path / "emptyDir"
    empty_dir.mkdir()
    empty_dir.chmod(0o777)

    def options(container: dict) -> list[str]:
        variables = [f"--env={each['name']}={each['value']}" for each in container.get("env", [])]
        mounts = [each["mountPath"] for each in container["volumeMounts"] if each["name"] == "client"]
        return [network, *variables, *(f"--volume={empty_dir}:{path}" for path in mounts)]

    service = f"--network-alias={objects['Service']['metadata']['name']}"
    host.run("docker", "run", "--detach", "--name", NAME, service, *hardened, *options(server), image)
    secret = tmp_path / "hsm-login"
    secret.write_text(host.run("docker", "exec", NAME, "hsmbridge", "aws", "login", "--format", "env"))

    run = ("docker", "run", "--rm", f"--env-file={secret}")
    program, *arguments = installer["command"]
    host.run(*run, *hardened, *options(installer), f"--entrypoint={program}", image, *arguments)

    assert SIGNED.search(host.run(*run, *options(application), signer))


def test_a_dockerfile_copies_the_tree(host, signer, tmp_path):
    """Without HSMBRIDGE_HOST, the tree gets the container's address, and DescribeClusters the name that was called."""
    folder = tmp_path / "copy"
    folder.mkdir()
    (folder / "Dockerfile").write_text(with_test_images(block("own-dockerfile").text))
    *prepare, application = re.split(r"(?m)^(?=docker)", with_test_names(block("own-dockerfile-run").text))
    cli = application.replace("--rm", "--rm --entrypoint=/opt/cloudhsm/bin/cloudhsm-cli").strip()

    try:
        host.types(folder, "".join(prepare))
        users = host.types(folder, f"{cli} user list")  # before any configure tool has run
        printed = host.types(folder, application)
    finally:
        host.attempt("docker", "rm", "--force", "--volumes", NAME)
        host.attempt("docker", "volume", "rm", f"{NAME}-etc")
        host.attempt("docker", "rmi", f"{signer}-test")

    assert '"username": "crypto_user"' in users
    assert SIGNED.search(printed)
