"""ECDSA, with signatures in DER (RFC 3279) and as two numbers side by side (IEEE P1363)."""

from wycheproof.kind import Verify
from wycheproof.limits import curve_name, hash_name
from wycheproof.vectors import Fields


class Ecdsa(Verify):
    key_algorithm = "EC"
    encoding = ""

    def __init__(self, algorithm: str, group: Fields) -> None:
        super().__init__(algorithm, group)
        curve_name(group.inner("publicKey").text("curve"))
        self.jca_name = f"{hash_name(group.text('sha'))}withECDSA{self.encoding}"


class EcdsaP1363(Ecdsa):
    encoding = "inP1363Format"
