"""The daemon, which serves HSMs to other processes; docs/development/protocol.md describes its protocol."""
