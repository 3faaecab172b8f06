"""The HTTP proxy through which a sender tunnels its requests with CONNECT.

Relay resolves and checks each target itself and asks the proxy for the checked IP address, so the proxy cannot be used
to bypass the egress policy. The policy does not apply to the proxy's own address, which the operator chose.
"""

from base64 import b64encode
from dataclasses import dataclass
from urllib.parse import unquote_to_bytes, urlsplit

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import ErrorClass

DEFAULT_PORT = 80
CREDENTIALS_REJECTED = frozenset({401, 407})
"""The standard status is 407, but Tinyproxy returns 401 for a wrong password."""


@dataclass(frozen=True, slots=True)
class ProxyAddress:
    """A proxy's host (a hostname, or an IP address without brackets), port and `Proxy-Authorization` header."""

    host: str
    port: int
    authorization: Secret | None = None

    @classmethod
    def from_url(cls, url: Secret) -> ProxyAddress:
        """Parse an `http://` URL that the settings have validated."""
        parts = urlsplit(url.expose())
        authorization = None
        if parts.username is not None:
            credentials = unquote_to_bytes(f"{parts.username}:{parts.password or ''}")
            authorization = Secret(f"Basic {b64encode(credentials).decode()}")
        return cls(parts.hostname or "", parts.port or DEFAULT_PORT, authorization)


def authority(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def tunnel_failure(status: int) -> tuple[ErrorClass, str]:
    """Return the error class and message for a CONNECT request that the proxy rejected with `status`.

    Wrong credentials affect every endpoint, so they are a local error. Any other status concerns this target.
    """
    if status in CREDENTIALS_REJECTED:
        return (
            ErrorClass.LOCAL,
            f"the egress proxy returned {status}; check the user and password in RELAY_EGRESS_PROXY",
        )
    return ErrorClass.CONNECT_FAILED, f"the egress proxy returned {status} instead of connecting to the endpoint"
