"""The commands of the tree, which stands in the place of AWS's client, and the command that installs it."""
