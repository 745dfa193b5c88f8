"""All benchmarks, with their limits.

Set a bound about a quarter worse than the ratio on a quiet machine. Then a few rounds show that it is met, and work
that takes half as long again misses it.
"""

from benchmarks import (
    client_tree,
    container,
    engine,
    first_test,
    growth,
    heavy_work,
    kms,
    pkcs11,
    service,
    slow_inputs,
    twin,
    xks,
)
from benchmarks.further_tests import SIGNATURE, further_test, junit_with_twin, with_fixture, with_twin
from benchmarks.operation_benchmarks import lookup, operation
from benchmarks.program_benchmarks import jarsigner, keytool_list, larger_jar, opening
from benchmarks.verdicts import Limit, rate_at_least, time_at_most
from bridge.speed.operations import MIB, Case


def further_tests_with(keys: int) -> list[Limit]:
    """Return further tests with a twin of any size, for which there are no bounds."""
    return [Limit(*with_twin(way, keys)) for way in ("TemporaryHsm", "pytest")]


_SERVICE = {
    "envelope round trip": (25, 23, 28),
    "generate AES": (19, 18, 16),
    "wrap": (23, 16, 24),
    "unwrap": (19, 17, 19),
    "destroy": (64, 58, 93),
    "ECDH": (8.2, 6.2, 5.9),
    "generate P-256": (9.4, 9.1, 5.3),
    "generate RSA-2048": (1, 1, 1),  # the search for primes takes a random time
    "import AES": (23, 18, 18),
    "import RSA-2048": (36, 33, 35),
    "generate persistent AES": (0.49, 0.54, 0.37),
    "generate persistent P-256": (0.37, 0.3, 0.29),
    "destroy persistent": (9.9, 8.5, 9.1),
    "find among 10 keys": (2.3, 1.7, 1.2),
    "find among 5,000 keys": (0.01, 0.01, 0.01),
    "list 10 keys": (1.2, 1.2, 2.1),
    "list 5,000 keys": (0.098, 0.064, 1.3),
    "read an attribute": (16, 14, 16),
    "log in again": (1.4, 0.99, 1.1),
    "32 random bytes": (23, 19, 29),
    "sign P-256": (1.8, 0.99, 2.2),
    "verify P-256": (1.6, 1.2, 2.6),
    "verify RSA-2048": (2.6, 1.5, 7.2),
    "decrypt OAEP": (0.96, 0.83, 0.91),
    "1 MB of AES-CBC": (0.85, 0.47, 1.1),
    "1 MB of AES-CTR": (7.5, 2.3, 9.3),
}
"""The most time for each of ``service.WAYS``, divided by that of SoftHSM2."""

BY_DEFAULT = {
    "engine": [
        time_at_most(1.4, engine.P256, engine.PLAIN_P256),
        time_at_most(1.25, engine.RSA, engine.PLAIN_RSA),
    ],
    "provider": [
        time_at_most(0.75, *operation(Case("p256-sign", 32), "in-process", "softhsm2")),
        time_at_most(0.75, *operation(Case("rsa2048-sign", 32), "in-process", "softhsm2")),
        time_at_most(1.4, *operation(Case("p256-sign", 32), "socket", "softhsm2")),
        time_at_most(0.8, *operation(Case("rsa2048-sign", 32), "socket", "softhsm2")),
        time_at_most(1.3, *operation(Case("rsa2048-sign", 32), "in-process", "cryptography")),
        rate_at_least(1.0, *operation(Case("p256-sign", 32, threads=8), "in-process", "softhsm2")),
        rate_at_least(1.3, *operation(Case("rsa2048-sign", 32, threads=8), "in-process", "softhsm2")),
        time_at_most(1.15, *operation(Case("aes256-gcm", 32), "in-process", "softhsm2")),
        time_at_most(1.15, *operation(Case("aes256-gcm", 1024), "in-process", "softhsm2")),
        time_at_most(1.05, *operation(Case("aes256-gcm", 16_000), "in-process", "softhsm2")),
        time_at_most(1.85, *operation(Case("aes256-cbc", 64 * MIB), "in-process", "softhsm2")),
        time_at_most(2.6, *operation(Case("aes256-ctr", 64 * MIB), "in-process", "softhsm2")),
        time_at_most(1.1, *operation(Case("hmac-sha256", 1024), "in-process", "softhsm2")),
        rate_at_least(0.6, *operation(Case("p256-sign", 32, threads=8), "socket", "softhsm2")),
        rate_at_least(0.6, *operation(Case("rsa2048-sign", 32, threads=8), "socket", "openssl")),
        time_at_most(1.65, *lookup(16_000, 100)),
        Limit(*opening(16_000, 100), bound=5.0, in_seconds=True),
        time_at_most(1.3, *jarsigner(1000)),
        time_at_most(2.1, *larger_jar(5000, 1000)),
        time_at_most(1.55, *jarsigner(10)),
        time_at_most(2.0, *keytool_list()),
    ],
    "pkcs11": [
        rate_at_least(0.75, *pkcs11.signing("p256-sign")),
        rate_at_least(0.52, *pkcs11.signing("p256-sign", threads=8)),
        rate_at_least(1.25, *pkcs11.signing("rsa2048-sign")),
        rate_at_least(1.2, *pkcs11.signing("rsa2048-sign", threads=8)),
    ],
    "service": [
        *(
            time_at_most(bound, *service.operation(name, way))
            for name in service.OPERATIONS
            for way, bound in zip(service.WAYS, _SERVICE[name], strict=True)
        ),
        time_at_most(40, *service.command("keys")),
    ],
    "client_tree": [
        rate_at_least(0.28, *client_tree.signing("p256-sign")),
        rate_at_least(1.0, *client_tree.signing("rsa2048-sign")),
        time_at_most(1.3, client_tree.CLOUDHSM_CLI, client_tree.HSMBRIDGE),
    ],
    "kms": [rate_at_least(1.7, kms.ENCRYPT, kms.MOTO)],
    # The slowest of many calls varies widely, so `xks` and `slow_inputs` catch only a stall.
    "xks": [time_at_most(200, xks.SLOWEST, engine.PLAIN_RSA)],
    "counters": [time_at_most(0.06, engine.COUNTING, engine.PLAIN_P256)],
    "slow_inputs": [time_at_most(1000, slow_inputs.SLOWEST, engine.PLAIN_RSA)],
    "growth": [
        *(time_at_most(2.0, *growth.command(name, 16_000, "keys")) for name in growth.COMMANDS),
        *(time_at_most(1.5, *growth.command(name, 1000, "users")) for name in ("key list", "key set-attribute")),
        *(time_at_most(1.6, *growth.command(name, 10, "HSMs")) for name in ("key list", "cluster hsm-info")),
        *(time_at_most(1.5, *growth.call(name, 2000)) for name in growth.CALLS),
    ],
    "twin": [time_at_most(5.0, twin.init(3000), twin.SMALL)],
    "first_test": [
        time_at_most(1.25, first_test.UNPACKED, first_test.INSTALLED),
        time_at_most(2.5, first_test.UNPACKED, first_test.PLAIN_JVM),
    ],
    "declared_keys": [
        time_at_most(1.4, first_test.declaring("ec secp256r1"), first_test.NO_KEYS),
        time_at_most(1.4, first_test.declaring("aes 256"), first_test.NO_KEYS),
    ],
    "further_tests": [
        time_at_most(1.6, *with_twin("TemporaryHsm", 300)),
        time_at_most(2.0, *with_twin("TemporaryHsm", 300, strict=True)),
        time_at_most(1.4, *with_twin("pytest", 300)),
        time_at_most(1.4, *with_twin("pytest", 300, strict=True)),
    ],
}

BENCHMARKS = {
    **BY_DEFAULT,
    "container": [time_at_most(2.5, container.CONTAINER, container.SERVER)],
    "further_junit_tests": [Limit(*junit_with_twin(keys)) for keys in (300, 3000)],
    "heavy_work": [Limit(*heavy_work.slowest_signature(kind)) for kind in heavy_work.KINDS],
    "large_twins": [
        *(Limit(twin.init(keys, "a tenth RSA-2048"), twin.SMALL) for keys in (300, 3000)),
        *further_tests_with(3000),
    ],
    "unpacking": [Limit(first_test.UNPACKING, first_test.INSTALLED)],
}

ONLY_THIS_CHECKOUT = ("engine", "counters", "slow_inputs", "container")
"""These cannot run another commit's code."""

BOUND_BESIDE_A_COMMIT = 1.05

EARLIER_COMMIT = {
    **{
        name: [limit.ours for limit in BENCHMARKS[name]] for name in ("provider", "pkcs11", "client_tree", "kms", "xks")
    },
    "service": [
        service.operation(name, way)[0]
        for name in ("envelope round trip", "generate persistent AES", "find among 5,000 keys")
        for way in service.WAYS
    ],
    "growth": [growth.command("key list", *size)[0] for size in ((16_000, "keys"), (1000, "users"), (10, "HSMs"))],
    "twin": [twin.init(300)],
    "first_test": [first_test.UNPACKED, first_test.INSTALLED._replace(name="first test, with the command")],
    "further_tests": [
        SIGNATURE,
        *(further_test(way) for way in ("TemporaryHsm", "pytest")),
        *(further_test(way, 300, strict=True) for way in ("TemporaryHsm", "pytest")),
    ],
    "fixtures": [with_fixture(name) for name in ("cloudhsm", "cloudhsm_provider", "aws_endpoint")],
}
"""What ``earlier_commit`` compares. Of slow work that is much alike, it takes a sample."""
