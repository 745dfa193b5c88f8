"""The parts of a session, and the checks that they share."""
