"""Which HSM does a program use? The rules are in ``which_hsm.properties``, which Java and C read too."""
