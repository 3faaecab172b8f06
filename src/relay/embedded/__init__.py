"""A local PostgreSQL that Relay manages: one server, or a primary with two standbys.

This package manages everything under `DIR/pg`: it creates, starts, recovers and stops the servers. They accept only
password logins over a Unix socket. The permissions of an existing `DIR` and its parents are never changed.
"""

from relay.embedded.address import running_dsn
from relay.embedded.errors import EmbeddedError

__all__ = ["EmbeddedError", "running_dsn"]
