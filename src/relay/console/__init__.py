"""The web console."""

from relay.console.app import create_console
from relay.console.deps import ConsoleDeps

__all__ = ["ConsoleDeps", "create_console"]
