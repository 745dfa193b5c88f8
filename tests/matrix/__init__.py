"""The table of who may do what with which key."""
