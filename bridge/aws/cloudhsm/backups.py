"""Backups, which the service makes by itself: described, kept, deleted, restored, copied to other regions.

Other accounts may use them, by the policy of each (user guide, "sharing").
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from bridge.aws.cloudhsm.resource_records import BACKUP, DAY, Resources, chosen, invalid, missing, new_tags
from bridge.aws.errors import AwsError
from bridge.aws.pagination import page
from bridge.aws.policies import BACKUP_POLICY, POLICY_FORMAT, read_policy
from bridge.aws.records import Place, Record, public_fields
from bridge.aws.service_interface import Call
from bridge.aws.service_models import is_region
from bridge.cluster.identifiers import new_identifier

_WINDOW = 7 * DAY
_PAGE = 50
_GOVERNMENT = "-gov-"


class Backups(Resources):
    """The operations on backups."""

    def describe_backups(self, call: Call) -> Record:
        """See DescribeBackups; deleted backups are there for a day, for those who ask for them."""
        given = call.params
        filters: dict[str, Any] = {
            "backupIds": lambda each: each["BackupId"],
            "sourceBackupIds": lambda each: each.get("SourceBackup"),
            "clusterIds": lambda each: each.get("ClusterId"),
            "states": lambda each: each["BackupState"],
            "neverExpires": lambda each: str(each["NeverExpires"]).lower(),
        }
        there = self.shared_with(call) if given.get("Shared") else self.records.all(BACKUP, call.place).values()
        found = chosen(there, given, filters)
        if not {"backupIds", "sourceBackupIds", "states"} & (given.get("Filters") or {}).keys():
            found = [each for each in found if each["BackupState"] != "DELETED"]
        newest = not given.get("SortAscending")
        listed, more = page(found, given, _PAGE, "CreateTimestamp", "BackupId", newest=newest)
        return {"Backups": public_fields(list(listed)), **more}

    def modify_backup_attributes(self, call: Call) -> Record:
        with self.records.transaction():
            backup = _ready(self.backup(call))
            backup["NeverExpires"] = call.params["NeverExpires"]
            backup["_due"] = self.expiry(call.place, backup)
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def delete_backup(self, call: Call) -> Record:
        """See DeleteBackup; RestoreBackup brings it back for seven days."""
        with self.records.transaction():
            backup = _ready(self.backup(call))
            end = call.now + _WINDOW
            backup |= {"BackupState": "PENDING_DELETION", "DeleteTimestamp": end, "_due": end}
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def restore_backup(self, call: Call) -> Record:
        with self.records.transaction():
            backup = self.backup(call)
            if backup["BackupState"] != "PENDING_DELETION":
                raise invalid(f"The backup '{backup['BackupId']}' is not in the state PENDING_DELETION.")
            del backup["DeleteTimestamp"]
            backup |= {"BackupState": "READY", "_due": self.expiry(call.place, backup)}
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def copy_backup_to_region(self, call: Call) -> Record:
        """See CopyBackupToRegion; the other region's DescribeBackups has the copy's identifier."""
        region = call.params["DestinationRegion"]
        if region == call.place.region:
            raise invalid(f"The backup is in {region} already: name another DestinationRegion.")
        if (_GOVERNMENT in region) != (_GOVERNMENT in call.place.region):
            raise invalid(f"Backups cannot be copied from {call.place.region} to {region}.")
        if not is_region(region):
            raise invalid(f"There is no region {region}.")
        with self.records.transaction():
            backup = _ready(self.backup(call))
            there, identifier = Place(call.place.account, region), new_identifier("backup")
            given = call.params.get("TagList")
            copied = {
                "CreateTimestamp": backup["CreateTimestamp"],
                "SourceRegion": call.place.region,
                "SourceBackup": backup["BackupId"],
                "SourceCluster": backup.get("ClusterId") or backup["SourceCluster"],
            }
            # The source may be deleted before the copy is READY.
            self.homes.copy_backup(backup["BackupId"], identifier)
            tags = backup["TagList"] if given is None else new_tags(given)
            members = {**copied, "CopyTimestamp": call.now, "TagList": tags}
            self.add_backup(there, identifier, backup, call.now, **members)
        return {"DestinationBackup": copied}

    def put_resource_policy(self, call: Call) -> Record:
        """See PutResourcePolicy; other accounts see the backup at once, without AWS RAM."""
        text = call.params.get("Policy") or ""
        try:
            read_policy(text, BACKUP_POLICY)
        except AwsError as error:
            raise invalid(error.message) from None
        with self.records.transaction():
            backup = _ready(self._own(call))
            self.change(BACKUP, call.place, backup, _policy=text, _policy_form=POLICY_FORMAT)
        return {"ResourceArn": backup["BackupArn"], "Policy": text}

    def get_resource_policy(self, call: Call) -> Record:
        text = self._own(call).get("_policy")
        return {"Policy": text} if text else {}

    def delete_resource_policy(self, call: Call) -> Record:
        with self.records.transaction():
            backup = self._own(call)
            text = backup.get("_policy")
            if text is None:
                raise missing("policy of", backup["BackupArn"])
            self.change(BACKUP, call.place, backup, _policy=None)
        return {"ResourceArn": backup["BackupArn"], "Policy": text}

    def _own(self, call: Call) -> Record:
        """Return the backup that a policy is for."""
        name = call.params.get("ResourceArn")
        if not name or ":backup/" not in name:
            raise invalid("Specify the ResourceArn of a backup: only backups have policies.")
        identifier = name.rpartition("/")[2]
        found = self.found(BACKUP, call.place, identifier)
        if found["BackupArn"] != name:
            raise missing(BACKUP, name)
        return found

    def shared_with(self, call: Call) -> Sequence[Record]:
        """Return the backups of other accounts that the caller may see."""
        return [
            backup
            for place, _, backup in self.records.scan(BACKUP)
            if place.region == call.place.region
            and place.account != call.place.account
            and self.is_shared(call, backup, "cloudhsm:DescribeBackups")
        ]


def _ready(backup: Record) -> Record:
    if backup["BackupState"] != "READY":
        raise invalid(f"The backup '{backup['BackupId']}' is not READY.")
    return backup
