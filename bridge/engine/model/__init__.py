"""The frozen values of an HSM: objects, users, settings, quorums and audit records."""
