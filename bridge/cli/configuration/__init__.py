"""Edit the configuration files of programs, for ``hsmbridge configure`` and a tree's tools."""
