"""An emulated AWS CloudHSM whose keys are used from Java."""

__version__ = "0.7.0"
