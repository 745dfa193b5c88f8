"""The web console, served at the same address as AWS's API."""
