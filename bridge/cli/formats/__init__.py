"""The files and the JSON that commands read and write."""
