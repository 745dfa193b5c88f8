"""CloudHSM's control plane: clusters, HSMs and backups as AWS's clients manage them, with real HSMs behind them."""

from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.daemons import Daemons
from bridge.aws.cloudhsm.resource_records import AT_ONCE, REALISTIC, Delays
from bridge.aws.cloudhsm.service import CloudHsm

__all__ = ["AT_ONCE", "REALISTIC", "CloudHsm", "Daemons", "Delays", "Homes"]
