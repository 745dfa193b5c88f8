"""Copies keys with their attributes and shares to another cluster, wrapped by an AES key that both have.

Label, ID, attributes and the users with whom a key is shared stay the same. The keys are secret or private ones, and
extractable. It works with cloudhsm-cli too, if CLOUDHSM_CLI names that.

    export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:...
    python keys_to_clone.py SOURCE-CLUSTER-ID DESTINATION-CLUSTER-ID WRAPPING-LABEL LABEL...
"""

import json
import os
import subprocess
import sys

CLI = os.environ.get("CLOUDHSM_CLI", "hsmbridge")

# The other attributes follow from the key itself. A new key is persistent, and cloudhsm-cli refuses `token`.
OF_PRIVATE_KEYS = (
    *("id", "private", "extractable", "decrypt", "sign", "unwrap", "derive"),
    *("destroyable", "modifiable", "sensitive", "wrap-with-trusted"),
)
SET_BY_USERS = {"private-key": OF_PRIVATE_KEYS, "secret-key": (*OF_PRIVATE_KEYS, "encrypt", "verify", "wrap")}
CLASSES = {"rsa": "rsa-private", "ec": "ec-private"}


def cli(cluster, *arguments):
    """Run a command and return the data of its response."""
    command = [CLI, *arguments, "--cluster-id", cluster]
    answer = json.loads(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout)
    if answer["error_code"]:
        sys.exit(f"{' '.join(arguments[:3])} at {cluster}: {answer['data']}")
    return answer["data"]


def copy(source, destination, wrapper, key):
    """Copy one key, as `key list --verbose` shows it."""
    attributes = key["attributes"]
    users = [user["username"] for user in key["key-info"]["shared-users"]]
    wrapped = cli(
        source,
        *("key", "wrap", "aes-zero-pad", "--payload-filter", f"key-reference={key['key-reference']}"),
        *("--wrapping-filter", f"attr.label={wrapper}"),
    )
    unwrapped = cli(
        destination,
        *("key", "unwrap", "aes-zero-pad", "--filter", f"attr.label={wrapper}"),
        *("--data", wrapped["wrapped_key_data"], "--label", attributes["label"]),
        *("--key-type-class", CLASSES.get(attributes["key-type"], attributes["key-type"]), "--attributes"),
        *(f"{name}={str(attributes[name]).lower()}" for name in SET_BY_USERS[attributes["class"]]),
        *(["--share-crypto-users", *users] if users else []),
    )
    return unwrapped["key"]["key-reference"]


if __name__ == "__main__":
    here, there, wrapping_label, *labels = sys.argv[1:]
    for label in labels:
        (found,) = cli(here, "key", "list", "--filter", f"attr.label={label}", "--verbose")["matched_keys"]
        print(f"{label}: {copy(here, there, wrapping_label, found)}")
