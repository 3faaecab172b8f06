"""A local PostgreSQL that Relay manages: one server, or a primary with two standbys.

This package manages everything under `DIR/pg`: it creates, starts, recovers and stops the servers. They accept only
password logins over a Unix socket. The permissions of existing directories are never changed.
"""

from relay.tools.embedded.address import running_dsn
from relay.tools.embedded.errors import (
    EmbeddedError,
    NoUsableAccount,
    ServerInUse,
    StartFailed,
    StopFailed,
    UnusableDataDirectory,
)
from relay.tools.embedded.replication.replicas import EmbeddedReplicas
from relay.tools.embedded.server import EmbeddedServer

__all__ = [
    "EmbeddedError",
    "EmbeddedReplicas",
    "EmbeddedServer",
    "NoUsableAccount",
    "ServerInUse",
    "StartFailed",
    "StopFailed",
    "UnusableDataDirectory",
    "running_dsn",
]
