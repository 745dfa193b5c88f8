"""HTTP as AWS's clients speak it: servers, signatures and wire formats."""
