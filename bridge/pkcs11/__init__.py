"""PKCS#11 for C programs. The native module only marshals calls; this package implements them in the daemon."""

from bridge.contract.remedies import for_c_program
from bridge.contract.request_dispatch import interface_of
from bridge.pkcs11.application import Application, record_error
from bridge.pkcs11.program_state import program_rules

# For the module's connections.
INTERFACE = interface_of(Application)._replace(rules=program_rules, reword=for_c_program, record=record_error)

__all__ = ["INTERFACE", "Application"]
