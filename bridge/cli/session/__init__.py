"""From options and variables to a session that is logged in, and its answers."""
