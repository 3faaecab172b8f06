"""Errors of the embedded server. Each message names the affected directory or process and says what to do."""


class EmbeddedError(Exception):
    """The base class for failures to start, query or stop the embedded server."""


class UnusableDataDirectory(EmbeddedError):
    """The data directory cannot be used. Nothing in it was changed."""


class ServerInUse(EmbeddedError):
    """Another process is using this server, or may be using it."""


class NoUsableAccount(EmbeddedError):
    """No account is available to run PostgreSQL, which cannot run as root."""


class StartFailed(EmbeddedError):
    """A PostgreSQL program failed or timed out. The message ends with its output."""


class StopFailed(EmbeddedError):
    """The server did not exit, even after SIGKILL."""
