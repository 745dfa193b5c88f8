"""The additions of clusters and their HSMs."""

from bridge.engine import limits
from bridge.engine.additions.rows import Addition, Effect, Evidence
from bridge.engine.additions.sources import guide
from bridge.engine.errors import ReturnCode

ROWS = (
    Addition(
        name="hsm1",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="uses an hsm1.medium",
        at_aws="support has ended",
        remedy="Migrate to hsm2m.medium",
        source=guide("compliance-dep-notif"),
    ),
    Addition(
        name="hsm1-new",
        effect=Effect.REFUSE,
        evidence=Evidence.SEEN,
        use="creates a new cluster of hsm1.medium",
        at_aws="CloudHsmInvalidRequestException",
        remedy="Use hsm2m.medium",
        fact="aws/hsm1_clusters.py",
        text="Provided HsmType is not supported",
    ),
    Addition(
        name="rollback",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="rolls back a migration that has ended",
        at_aws="keys and users made since then are lost",
        remedy="Replicate the keys, and create the users again",
        source=guide("hsm1-to-hsm2-migration"),
    ),
    Addition(
        name="rate",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use="uses private keys faster than the HSMs allow",
        at_aws="InternalException",
        remedy="Add HSMs: `hsmbridge report --rate N` reports how many",
        source=guide("performance"),
        text="The HSM could not queue the request for processing",
        code=ReturnCode.DEVICE_BUSY,
    ),
    Addition(
        name="latency",
        effect=Effect.TELL,
        evidence=Evidence.SEEN,
        use="expects a signature within 1 ms",
        at_aws="about 2 ms; a command takes 0.5 s",
        remedy="Test with `hsmbridge fault --slow 2`",
    ),
    Addition(
        name="clients",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use=f"has more than {limits.MAX_CLIENTS} clients at once",
        at_aws="no connection",
        remedy="Share providers",
        source=guide("limits"),
        code=ReturnCode.SESSION_COUNT,
    ),
    Addition(
        name="hsm-at-once",
        effect=Effect.LIMIT,
        evidence=Evidence.SEEN,
        use="uses a new HSM immediately",
        at_aws="it takes 5 to 6 minutes",
        remedy="Wait until it is ACTIVE",
    ),
    Addition(
        name="users-while-hsm-starts",
        effect=Effect.TELL,
        evidence=Evidence.SEEN,
        use="creates a user while an HSM is being added",
        at_aws="the new HSM may never get the user",
        remedy="Wait until it is ACTIVE",
    ),
    Addition(
        name="no-network",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use="reaches HSMs without a VPC",
        at_aws="no connection",
        remedy="Put clients into the cluster's security group, for port 2223",
        source=guide("configure-sg"),
    ),
)
