"""Errors of the embedded server. Each message names the affected directory or process and says what to do."""

from __future__ import annotations


class EmbeddedFault(Exception):
    """The base class for failures to start, query or stop the embedded server."""


class DataFolderRefused(EmbeddedFault):
    """The data directory cannot be used. Nothing in it was changed."""


class ServerInUse(EmbeddedFault):
    """Another process is managing this server, or may be."""


class NoUsableAccount(EmbeddedFault):
    """No account is available to run PostgreSQL, which cannot run as root."""


class StartFailed(EmbeddedFault):
    """A PostgreSQL program failed or timed out. The message ends with its output."""


class StopFailed(EmbeddedFault):
    """The server did not exit, even after SIGKILL."""
