"""Ed25519 (RFC 8032)."""

from wycheproof.kind import Verify
from wycheproof.limits import NotApplicable
from wycheproof.vectors import Fields


class Eddsa(Verify):
    key_algorithm = jca_name = "Ed25519"

    def __init__(self, algorithm: str, group: Fields) -> None:
        super().__init__(algorithm, group)
        curve = group.inner("publicKey").text("curve")
        if curve != "edwards25519":
            raise NotApplicable(f"curve {curve}")
