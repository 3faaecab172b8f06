"""The web console."""

from relay.gateway.console.app import create_console
from relay.gateway.console.deps import ConsoleDeps
from relay.gateway.console.oidc import IdentityProvider, OidcOptions

__all__ = ["ConsoleDeps", "IdentityProvider", "OidcOptions", "create_console"]
