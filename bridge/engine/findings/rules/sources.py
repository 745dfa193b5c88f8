"""The addresses of AWS's guides."""


def guide(page: str) -> str:
    """Return the address of a page of the AWS CloudHSM User Guide."""
    return f"https://docs.aws.amazon.com/cloudhsm/latest/userguide/{page}.html"


def kms_guide(page: str) -> str:
    """Return the address of a page of the AWS KMS Developer Guide."""
    return f"https://docs.aws.amazon.com/kms/latest/developerguide/{page}.html"


def iam_guide(page: str) -> str:
    """Return the address of a page of the IAM User Guide."""
    return f"https://docs.aws.amazon.com/IAM/latest/UserGuide/{page}.html"
