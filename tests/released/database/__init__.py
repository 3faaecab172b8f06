"""Record a database that a release wrote, and restore it for the upgrade test.

This package uses only Relay's commands and HTTP API, so refactoring `src/` does not affect it.
"""
