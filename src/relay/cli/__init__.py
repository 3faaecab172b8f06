"""The `relay` command: arguments, output and exit codes. The work is done by `relay.app` and the HTTP API.

The exit code is 0 on success, 1 on failure and 2 for a usage error. A command that has made its change exits with 0
even if it cannot print the result.
"""
