"""Which HSM does a program use? The rules are in this folder's table, which Java and C read too."""
