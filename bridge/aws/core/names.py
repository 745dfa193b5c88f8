"""The AWS services that hsmbridge serves, and the variables that point clients to them."""

from collections.abc import Iterable, Mapping

# botocore's name of each service, and its name in AWS_ENDPOINT_URL_ variables.
SERVICES: Mapping[str, str] = {
    "cloudhsmv2": "CLOUDHSM_V2",
    "kms": "KMS",
    "sts": "STS",
    "iam": "IAM",
    "ec2": "EC2",
    "logs": "CLOUDWATCH_LOGS",
    "cloudwatch": "CLOUDWATCH",
}

CONFIGURE_AGENT = "hsmbridge-configure"
"""The word in the user agent of the configure tools, whose call of DescribeClusters is not a script's waiting."""


def endpoint_variables(url: str, services: Iterable[str] = SERVICES) -> dict[str, str]:
    """Return the variables that point AWS's clients to a URL."""
    return {f"AWS_ENDPOINT_URL_{SERVICES[name]}": url for name in sorted(services, key=SERVICES.__getitem__)}
