"""The operations of a session as messages, for the daemon, Java and C; docs/development/protocol.md describes them."""
