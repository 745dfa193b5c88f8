"""The options of a cluster's entry, as the words that the PKCS#11 module passes on to its daemon."""

from __future__ import annotations

from typing import NamedTuple

from bridge.locate.config_check import Entry, key_wrap_mapping
from bridge.locate.config_file import ConfigFile


class SlotOptions(NamedTuple):
    """The words for two options of ``hello``; :class:`bridge.pkcs11.program_state.Calls` explains them."""

    behavior: list[str]
    configuration: list[str]

    @classmethod
    def of(cls, file: ConfigFile, cluster: Entry) -> SlotOptions:
        """Return the words for a cluster of a file.

        Raises:
            HsmError: ``FUNCTION_FAILED`` for an unknown key wrap mapping.
        """
        options = cluster.get("options", {})
        try:
            mapping = key_wrap_mapping(options.get("aes_key_wrap_mapping", "none"))
        except ValueError as error:
            raise file.error(str(error)) from None

        unchecked = options.get("disable_key_availability_check")
        behavior = {
            "certificates": bool(options.get("enable_certificate_storage")),
            "availability": unchecked is False,
        }
        configuration = {
            "no-address": not (cluster.get("servers") or cluster.get("cluster_id")),
            "no-check": unchecked is True,
            mapping: mapping != "none",
            "no-retry": options.get("default_retry_mode") == "off",
        }
        return cls(_chosen(behavior), _chosen(configuration))


def _chosen(words: dict[str, bool]) -> list[str]:
    return [word for word, applies in words.items() if applies]
