# An emulated AWS CloudHSM whose keys are used from Java.

__version__ = "0.8.0"
