"""``--limits``: the speed that Java programs must reach. tests/benchmarks/limits.py has the other limits."""

from __future__ import annotations

from benchmarks.operation_benchmarks import lookup, operation
from benchmarks.program_benchmarks import jarsigner, keytool_list, larger_jar, opening
from benchmarks.verdicts import Limit, rate_at_least, time_at_most
from bridge.speed.operations import MIB, Case

LIMITS = (
    time_at_most(0.75, *operation(Case("p256-sign", 32), "in-process", "softhsm2")),
    time_at_most(0.75, *operation(Case("rsa2048-sign", 32), "in-process", "softhsm2")),
    time_at_most(1.43, *operation(Case("p256-sign", 32), "socket", "softhsm2")),
    time_at_most(0.8, *operation(Case("rsa2048-sign", 32), "socket", "softhsm2")),
    time_at_most(1.3, *operation(Case("rsa2048-sign", 32), "in-process", "cryptography")),
    rate_at_least(1.0, *operation(Case("p256-sign", 32, threads=8), "in-process", "softhsm2")),
    rate_at_least(1.3, *operation(Case("rsa2048-sign", 32, threads=8), "in-process", "softhsm2")),
    time_at_most(1.15, *operation(Case("aes256-gcm", 32), "in-process", "softhsm2")),
    time_at_most(1.15, *operation(Case("aes256-gcm", 1024), "in-process", "softhsm2")),
    time_at_most(1.05, *operation(Case("aes256-gcm", 16_000), "in-process", "softhsm2")),
    time_at_most(1.85, *operation(Case("aes256-cbc", 64 * MIB), "in-process", "softhsm2")),
    time_at_most(2.7, *operation(Case("aes256-ctr", 64 * MIB), "in-process", "softhsm2")),
    time_at_most(1.1, *operation(Case("hmac-sha256", 1024), "in-process", "softhsm2")),
    rate_at_least(0.6, *operation(Case("p256-sign", 32, threads=8), "socket", "softhsm2")),
    rate_at_least(0.6, *operation(Case("rsa2048-sign", 32, threads=8), "socket", "openssl")),
    time_at_most(1.65, *lookup(16_000, 100)),
    Limit(*opening(16_000, 100), bound=5.0, in_seconds=True),
    time_at_most(1.45, *jarsigner(1000)),
    time_at_most(2.1, *larger_jar(5000, 1000)),
    time_at_most(1.65, *jarsigner(10)),
    time_at_most(2.0, *keytool_list()),
)
