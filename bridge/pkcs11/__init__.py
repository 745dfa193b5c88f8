"""PKCS#11 for C programs. The native module only marshals calls; this package implements them in the daemon."""

from bridge.contract.requests import interface_of
from bridge.pkcs11.application import Application
from bridge.pkcs11.state import session_options

INTERFACE = interface_of(Application)._replace(rules=session_options)  # for the module's connections
__all__ = ["INTERFACE", "Application"]
