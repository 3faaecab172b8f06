"""One module per command, imported only when the command runs.

Each command's help ends with an example that works as written.
"""
