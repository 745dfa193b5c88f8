"""The commands of cloudhsm-cli (user guide, "cloudhsm_cli-reference"), with its options and output."""
