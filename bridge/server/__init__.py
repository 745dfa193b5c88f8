"""The daemon, which serves HSMs to other processes; docs/protocol.md describes its protocol."""
