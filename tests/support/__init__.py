"""Code that the tests of several folders share. What only one folder needs is in that folder."""
