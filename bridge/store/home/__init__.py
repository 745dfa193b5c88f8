"""A home as a whole: create it, open it, describe it, and count its uses."""
