"""Run the fuzzer in this process. Arguments: folder of classes, number of cases, seed."""

import gc
import logging
import sys
import time
import warnings

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PrivateKey
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, NoEncryption, PrivateFormat
from cryptography.hazmat.primitives.serialization.pkcs12 import PBES, serialize_key_and_certificates
from cryptography.utils import CryptographyDeprecationWarning

from bridge.engine import ReturnCode
from bridge.engine.model.objects import HsmObject
from provider.certificates import authority, issue
from provider.drivers import count_sessions, finish, start_provider
from provider.jca import HSM, java
from provider.maps import all_keys
from support.engine.samples import private_info, public_info, software_rsa
from support.waiting import PATIENCE


def count_leaks(sessions_before: int) -> dict[str, int]:
    """Count the keys and sessions that remain after Java has collected its garbage."""
    end = time.monotonic() + PATIENCE
    while True:
        java("java.lang.System").gc()
        time.sleep(0.1)
        gc.collect()
        in_this_process = sum(isinstance(item, HsmObject) for item in gc.get_objects())
        counts = {"keys": max(len(all_keys(HSM)), in_this_process), "sessions": count_sessions() - sessions_before}
        if not any(counts.values()) or time.monotonic() > end:
            return counts


def main(classes: str, cases: str, seed: str) -> None:
    # The engine's log of a defect is in its exception too, and would end up on standard error.
    logging.disable(logging.CRITICAL)
    # One changed byte turns an RSA key into a Diffie-Hellman key; it is refused, but cryptography warns.
    warnings.simplefilter("ignore", CryptographyDeprecationWarning)
    start_provider(classes)
    key, issuer = authority()
    certificate = issue(public_info(key.public_key()))
    old = PrivateFormat.PKCS12.encryption_builder().key_cert_algorithm(PBES.PBESv1SHA1And3KeyTripleDESCBC)
    old = old.hmac_hash(hashes.SHA1())  # noqa: S303 - as old programs did
    encryptions = (BestAvailableEncryption(b"changeit"), old.build(b"changeit"), NoEncryption())
    files = [serialize_key_and_certificates(b"name", key, certificate, [issuer], each) for each in encryptions]
    keys = private_info(software_rsa()), private_info(MLDSA44PrivateKey.generate())
    sessions_before = count_sessions()
    fuzz = java("Fuzz")(int(seed), [int(code) for code in ReturnCode if code is not ReturnCode.GENERAL_ERROR])
    fuzz.run(int(cases), *keys, certificate.public_bytes(Encoding.DER), files)
    problems = [str(problem) for problem in fuzz.problems]
    slowest = {"slowest": str(fuzz.slowest), "seconds": int(fuzz.slowestNanos) / 1e9}
    left = {} if problems else count_leaks(sessions_before)
    finish({"cases": int(fuzz.cases), "refused": int(fuzz.refused), "problems": problems, "left": left, **slowest})


main(*sys.argv[1:])
