"""The addresses of AWS's guides, and of other sources that several rules share."""

COSMIAN = (
    "https://github.com/Cosmian/kms/blob/03668a30c95c84b0da428aed6d04c0d9396cf8fa"
    "/crate/hsm/base_hsm/src/hsm_capabilities.rs"
)


def suite(check: str) -> str:
    """Return the address of a check that AWS has verified against the real service."""
    commit = "8105249defdbe2bc58a38aabfe5ac240df3eb4e3"
    return f"https://github.com/aws/aws-emulator-evaluation-suite/blob/{commit}/behavioral/{check}.py"


def guide(page: str) -> str:
    """Return the address of a page of the AWS CloudHSM User Guide."""
    return f"https://docs.aws.amazon.com/cloudhsm/latest/userguide/{page}.html"


def kms_guide(page: str) -> str:
    """Return the address of a page of the AWS KMS Developer Guide."""
    return f"https://docs.aws.amazon.com/kms/latest/developerguide/{page}.html"


def iam_guide(page: str) -> str:
    """Return the address of a page of the IAM User Guide."""
    return f"https://docs.aws.amazon.com/IAM/latest/UserGuide/{page}.html"
