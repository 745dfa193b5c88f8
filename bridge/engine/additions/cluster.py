"""The additions of clusters and their HSMs."""

from bridge.engine import limits
from bridge.engine.additions.rows import Addition, Effect, Evidence
from bridge.engine.additions.sources import guide
from bridge.engine.errors import ReturnCode

_MEASURED = "https://github.com/RadiumGu/pix-proxy-samples/blob/HEAD/README-CloudHSM.md"
_ADDING_AN_HSM = "https://github.com/RadiumGu/pix-proxy-samples/blob/HEAD/CLOUDHSM_ADD_HSM_FAQ.md"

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
        source=_MEASURED,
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
        source=_MEASURED,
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
        name="cluster-at-once",
        effect=Effect.LIMIT,
        evidence=Evidence.SEEN,
        use="does not wait for a cluster's next state",
        at_aws="the call fails: each step takes a minute or more, and ACTIVE comes 80 s after the activation",
        remedy="Call DescribeClusters until the cluster has that state",
        source=_MEASURED,
    ),
    Addition(
        name="hsm-at-once",
        effect=Effect.LIMIT,
        evidence=Evidence.SEEN,
        use="uses a new HSM without waiting for it",
        at_aws="it takes 5 to 6 minutes",
        remedy="Call DescribeClusters until the HSM is ACTIVE",
        source=_ADDING_AN_HSM,
    ),
    Addition(
        name="deleted-hsm-at-once",
        effect=Effect.LIMIT,
        evidence=Evidence.SEEN,
        use="does not wait until a deleted HSM is gone",
        at_aws="the call fails: the HSM stays for 2 minutes",
        remedy="Call DescribeClusters until the cluster no longer has the HSM",
        source=_MEASURED,
    ),
    Addition(
        name="users-while-hsm-starts",
        effect=Effect.LIMIT,
        evidence=Evidence.SEEN,
        use="changes users or mutual TLS without waiting for a new HSM",
        at_aws="no error, but the new HSM may never get the change",
        remedy="First call DescribeClusters until the HSM is ACTIVE",
        source=_ADDING_AN_HSM,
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
