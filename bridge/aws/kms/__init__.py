"""AWS KMS, with keys in its own HSMs, in a customer's cluster, or behind an external key store proxy."""

from bridge.aws.kms.service import Kms

__all__ = ["Kms"]
