"""Errors that stop a process from starting or continuing. Each message is one line and says what to do."""

import sys


class CannotRun(Exception):
    """A problem that the operator must fix, such as a port in use, an unreachable database or a missing key."""


def import_error_message(error: ImportError) -> str:
    """Return a message that names the failed import and says how to install Relay's dependencies."""
    detail = " ".join(str(error).split())
    return f"Cannot import a library ({detail}). Install requirements.lock into the environment of {sys.executable}"
