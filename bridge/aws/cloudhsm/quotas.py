"""CloudHSM's quotas."""

# Per account and region (user guide, "limits").
MAX_CLUSTERS = 4
MAX_ACCOUNT_HSMS = 6

MAX_TAGS = 50
MAX_STATE_MESSAGE_LENGTH = 300
