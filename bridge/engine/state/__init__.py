"""What an HSM and a session hold in memory."""
