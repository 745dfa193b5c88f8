"""hsmbridge's own verbs: one file or folder for each, named as the user types it."""
