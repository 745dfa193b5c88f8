"""The manifest for Kubernetes agrees with the image."""

import re

import yaml

from bridge.aws.jar_downloads import MAVEN
from support.paths import ROOT

IMAGE = (ROOT / "Containerfile").read_text()
OBJECTS = {each["kind"]: each for each in yaml.safe_load_all((ROOT / "examples/kubernetes/hsm.yaml").read_text())}
POD = OBJECTS["Deployment"]["spec"]["template"]
(CONTAINER,) = POD["spec"]["containers"]
PORTS = {port["name"]: port["containerPort"] for port in CONTAINER["ports"]}


def instruction(name: str) -> str:
    return str(re.findall(rf"^{name} (.*)$", IMAGE, re.MULTILINE)[-1])


def test_the_service_leads_to_the_ports_of_the_image():
    service = OBJECTS["Service"]
    assert list(PORTS.values()) == [int(port) for port in instruction("EXPOSE").split()[:2]]
    assert {port["targetPort"]: port["port"] for port in service["spec"]["ports"]} == PORTS
    assert service["spec"]["selector"] == POD["metadata"]["labels"]
    assert {"name": "HSMBRIDGE_HOST", "value": service["metadata"]["name"]} in CONTAINER["env"]


def test_the_claim_is_the_volume_of_the_image_and_its_user_is_not_root():
    assert [mount["mountPath"] for mount in CONTAINER["volumeMounts"]] == [instruction("VOLUME")]
    # Kubernetes can check this only for a numeric user.
    assert int(instruction("USER").partition(":")[0]) > 0


def test_the_probes_request_a_page_that_needs_no_login(visitor):
    visitor.http.cookies.clear()
    for kind in ("startup", "readiness", "liveness"):
        probe = CONTAINER[f"{kind}Probe"]["httpGet"]
        assert PORTS[probe["port"]] == 4566
        assert visitor.http.get(probe["path"], follow_redirects=False).status_code == 200


def test_there_is_no_default_password():
    assert [value for name, value in OBJECTS["Secret"]["stringData"].items() if "PASSWORD" in name] == ["", ""]


def test_the_application_gets_the_volume_that_the_init_container_fills():
    pod = yaml.safe_load((ROOT / "examples/kubernetes/app.yaml").read_text())["spec"]
    (installer,) = pod["initContainers"]
    (application,) = pod["containers"]
    (volume,) = pod["volumes"]
    into = installer["command"][installer["command"].index("--into") + 1]

    assert installer["image"] == CONTAINER["image"]
    assert installer["volumeMounts"] == [{"name": volume["name"], "mountPath": into}]
    assert application["volumeMounts"] == [{"name": volume["name"], "mountPath": "/opt/cloudhsm"}]


def test_the_image_puts_the_maven_repository_where_the_server_looks():
    assert f"-Prepository={MAVEN}\n" in IMAGE
    assert f"COPY --from=build {MAVEN.parent} {MAVEN.parent}\n" in IMAGE
