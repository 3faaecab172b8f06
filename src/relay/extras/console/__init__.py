"""The web console."""

from relay.extras.console.app import create_console
from relay.extras.console.deps import ConsoleDeps
from relay.extras.console.oidc import IdentityProvider, OidcOptions

__all__ = ["ConsoleDeps", "IdentityProvider", "OidcOptions", "create_console"]
