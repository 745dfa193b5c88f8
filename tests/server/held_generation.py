"""Code for a daemon: its RSA key generation creates the file ``begun`` in the home, and waits for ``released``."""

HELD_GENERATION = """
import os, pathlib, time
from bridge.engine.mechanisms import rsa

home = pathlib.Path(os.environ["HSMBRIDGE_HOME"])
generate = rsa._generate

def generate_when_released(*arguments):
    (home / "begun").touch()
    while not (home / "released").exists():
        time.sleep(0.02)
    return generate(*arguments)

rsa._generate = generate_when_released
"""
