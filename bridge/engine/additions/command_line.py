"""The additions of the command line."""

from bridge.engine.additions.rows import Addition, Effect, Evidence
from bridge.engine.additions.sources import guide

ROWS = (
    Addition(
        name="own-commands",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="runs an hsmbridge-only command",
        at_aws="`cloudhsm-cli` does not have it",
        remedy="Keep it out of production scripts",
        source=guide("cloudhsm_cli-reference"),
    ),
    Addition(
        name="own-options",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="uses an hsmbridge-only option or login",
        at_aws="unknown to `cloudhsm-cli`",
        remedy="Leave it out, and log in with `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`",
        source=guide("cloudhsm_cli-reference"),
    ),
    Addition(
        name="key-files",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="writes or reads a `masked-object` or `pkcs11-provider-pem`",
        at_aws="no such encoding",
        remedy="Use `key replicate`, or a `reference-pem`",
        source=guide("cloudhsm_cli-reference"),
    ),
    Addition(
        name="import-private-keys",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="runs `hsmbridge import`",
        at_aws="`cloudhsm-cli` imports public keys only",
        remedy="Use `key unwrap`, or an SDK",
        source=guide("cloudhsm_cli-reference"),
    ),
    Addition(
        name="sdk3-tools",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="runs a tool of client SDK 3 on an hsm2m.medium",
        at_aws="not supported",
        remedy="Use `cloudhsm-cli`",
        source=guide("sdk3-hsm-types"),
        text="Client SDK 3 does not support hsm2m.medium",
    ),
    Addition(
        name="sdk3",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="runs a tool of client SDK 3",
        at_aws="support has ended",
        remedy="Use `cloudhsm-cli`",
        source=guide("sdk3-hsm-types"),
    ),
    Addition(
        name="backup-by-order",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="requests a backup or a clone",
        at_aws="only AWS makes backups",
        remedy="Create a cluster from the newest backup",
        source=guide("backups"),
    ),
)
