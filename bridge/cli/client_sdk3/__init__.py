"""AWS's client SDK 3 tools, ``cloudhsm_mgmt_util`` and ``key_mgmt_util``: two command tables and one parser."""
