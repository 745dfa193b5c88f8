"""PKCS#11 for C programs. The native module only marshals calls; this package implements them in the daemon."""

from bridge.contract.requests import interface_of
from bridge.pkcs11.application import Application
from bridge.pkcs11.state import program_rules

INTERFACE = interface_of(Application)._replace(rules=program_rules)  # for the module's connections
__all__ = ["INTERFACE", "Application"]
