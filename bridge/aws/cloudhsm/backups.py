"""Operations on backups: describe, delete, restore, copy, and share with other accounts (user guide, "sharing")."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.aws.cloudhsm.backup_retention import BACKUP_RESTORE_SECONDS, BackupRetention
from bridge.aws.cloudhsm.describe_filters import filter_backups
from bridge.aws.cloudhsm.model import BackupBasics, BackupRecord
from bridge.aws.cloudhsm.resource_records import BACKUP, invalid, missing, require_ready
from bridge.aws.cloudhsm.tags import new_tags
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import is_region
from bridge.aws.core.pagination import cloudhsm_page
from bridge.aws.core.records import Place, Record, public_fields
from bridge.aws.core.service import Call
from bridge.aws.iam.policies import BACKUP_POLICY, POLICY_FORMAT, read_policy
from bridge.cluster.identifiers import new_identifier

_PAGE_SIZE = 50
_GOVERNMENT = "-gov-"


class Backups(BackupRetention):
    """The operations on backups."""

    def describe_backups(self, call: Call) -> Record:
        params = call.params
        if params.get("Shared"):
            visible = self._shared_backups(call)
        else:
            visible = list(self.records.all(BACKUP, call.place).values())

        found = filter_backups(visible, params)
        newest = not params.get("SortAscending")
        listed, more = cloudhsm_page(found, params, _PAGE_SIZE, "CreateTimestamp", "BackupId", newest=newest)
        return {"Backups": public_fields(list(listed)), **more}

    def modify_backup_attributes(self, call: Call) -> Record:
        with self.records.transaction():
            backup = require_ready(self.backup(call))
            backup["NeverExpires"] = call.params["NeverExpires"]
            backup["_due"] = self.expiry(call.place, backup)
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def delete_backup(self, call: Call) -> Record:
        """Schedule a backup's deletion. RestoreBackup can cancel that for seven days."""
        with self.records.transaction():
            backup = require_ready(self.backup(call))
            end = call.now + BACKUP_RESTORE_SECONDS
            backup["BackupState"] = "PENDING_DELETION"
            backup["DeleteTimestamp"] = end
            backup["_due"] = end
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def restore_backup(self, call: Call) -> Record:
        with self.records.transaction():
            backup = self.backup(call)
            if backup["BackupState"] != "PENDING_DELETION":
                raise invalid(f"The backup '{backup['BackupId']}' is not in the state PENDING_DELETION.")

            del backup["DeleteTimestamp"]
            backup["BackupState"] = "READY"
            backup["_due"] = self.expiry(call.place, backup)
            self.save(BACKUP, call.place, backup)
        return {"Backup": public_fields(backup)}

    def copy_backup_to_region(self, call: Call) -> Record:
        """Copy a backup. DescribeBackups in the other region shows the copy's ID."""
        region = call.params["DestinationRegion"]
        if region == call.place.region:
            raise invalid(f"The backup is already in {region}: name another DestinationRegion.")
        if (_GOVERNMENT in region) != (_GOVERNMENT in call.place.region):
            raise invalid(f"Backups cannot be copied from {call.place.region} to {region}.")
        if not is_region(region):
            raise invalid(f"There is no region {region}.")

        with self.records.transaction():
            backup = require_ready(self.backup(call))
            destination = Place(call.place.account, region)
            identifier = new_identifier("backup")
            origin: BackupBasics = {
                "CreateTimestamp": backup["CreateTimestamp"],
                "SourceRegion": call.place.region,
                "SourceBackup": backup["BackupId"],
                "SourceCluster": backup.get("ClusterId") or backup["SourceCluster"],
            }

            # The source may be deleted before the copy is READY.
            self.homes.copy_backup(backup["BackupId"], identifier)

            copy = self.new_backup(destination, identifier, backup, call.now, origin)
            copy["CopyTimestamp"] = call.now
            if call.params.get("TagList") is None:
                copy["TagList"] = backup["TagList"]
            else:
                copy["TagList"] = new_tags(call.params["TagList"])
            self.save(BACKUP, destination, copy)

        return {"DestinationBackup": origin}

    def put_resource_policy(self, call: Call) -> Record:
        """Set a backup's policy. Other accounts see the backup at once, without AWS RAM."""
        text = call.params.get("Policy") or ""
        try:
            read_policy(text, BACKUP_POLICY)
        except AwsError as error:
            raise invalid(error.message) from None

        with self.records.transaction():
            backup = require_ready(self._policy_backup(call))
            with self.editing(BACKUP, call.place, backup) as current:
                current["_policy"] = text
                current["_policy_form"] = POLICY_FORMAT
        return {"ResourceArn": backup["BackupArn"], "Policy": text}

    def get_resource_policy(self, call: Call) -> Record:
        text = self._policy_backup(call).get("_policy")
        if not text:
            return {}
        return {"Policy": text}

    def delete_resource_policy(self, call: Call) -> Record:
        with self.records.transaction():
            backup = self._policy_backup(call)
            text = backup.get("_policy")
            if text is None:
                raise missing("policy of", backup["BackupArn"])

            with self.editing(BACKUP, call.place, backup) as current:
                del current["_policy"]
        return {"ResourceArn": backup["BackupArn"], "Policy": text}

    def _policy_backup(self, call: Call) -> BackupRecord:
        name = call.params.get("ResourceArn")
        if not name or ":backup/" not in name:
            raise invalid("Specify the ResourceArn of a backup: only backups have policies.")

        identifier = name.rpartition("/")[2]
        found = self.require(BACKUP, call.place, identifier)
        if found["BackupArn"] != name:
            raise missing(BACKUP, name)
        return found

    def _shared_backups(self, call: Call) -> Sequence[BackupRecord]:
        return [
            backup
            for place, _, backup in self.records.scan(BACKUP)
            if place.region == call.place.region
            and place.account != call.place.account
            and self.is_shared(call, backup, "cloudhsm:DescribeBackups")
        ]
