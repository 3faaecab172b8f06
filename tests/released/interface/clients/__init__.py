"""Collectors for the client libraries. They need no running Relay."""
