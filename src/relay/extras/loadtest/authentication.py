"""Create a source for a load test and authenticate requests as that source.

Every signed request is unique, because the gateway would reject a duplicate as a replay.
"""

import json
import os
import time
import urllib.request
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from relay.domain.auth.credentials import Proof
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import Headers, Signer, create_signer
from relay.extras.loadtest import backlog

if TYPE_CHECKING:
    from relay.api_responses import KeyCreated, SourceCreated

SOURCE = "bench"
SECRET_VARIABLE = "RELAY_LOADTEST_SECRET"  # noqa: S105 - the name of a variable, not a secret
"""The environment variable that passes the source's secret to the load generator.

A command-line argument would expose the secret to other users.
"""

NO_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))
"""Opens the local gateway's URLs directly, even if `http_proxy` is set."""

_TIMEOUT_SECONDS = 10.0


def create_source(url: str, method: Proof) -> str:
    """Create an event source and return its secret. Raise `RuntimeError` if a request to the gateway fails.

    This also creates an admin API key, which has the side effect of disabling anonymous access.
    """
    key: KeyCreated = _post(f"{url}/v1/keys", {"name": "bench-admin", "scopes": ["admin"]}, {})
    as_admin = {"Authorization": f"Bearer {key['secret']}"}
    source: SourceCreated = _post(f"{url}/v1/sources", {"name": SOURCE, "auth": [method]}, as_admin)
    return str(source["secret"])


def _post(url: str, document: Mapping[str, object], headers: Mapping[str, str]) -> Any:  # noqa: ANN401 - the caller knows the type
    body = json.dumps(document).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json", **headers})  # noqa: S310 - our own gateway
    try:
        with NO_PROXY.open(request, timeout=_TIMEOUT_SECONDS) as response:
            return json.load(response)
    except OSError as error:
        raise RuntimeError(f"could not create a credential: {error}") from error


@dataclass(frozen=True, slots=True)
class RequestAuthenticator:
    """Adds authentication to load test requests. `secret` is None for anonymous requests."""

    method: Proof | None
    secret: Secret | None
    signer: Signer | None

    @property
    def is_reusable(self) -> bool:
        """Whether the same request can be sent repeatedly. A signed request cannot."""
        return self.signer is None

    def authenticate(self, body: bytes, index: int) -> tuple[Headers, bytes]:
        """Return the authentication headers and the body to send. `index` makes a signed body unique."""
        if self.secret is None:
            return (), body
        if self.signer is None:
            return (("Authorization", f"Bearer {self.secret.expose()}"),), body
        numbered = backlog.numbered(body, index)
        signed = self.signer.headers(int(time.time()), backlog.new_id(), backlog.EVENT_TYPE, numbered)
        return (("Relay-Source", SOURCE), *signed), numbered


def build_authenticator(method: Proof | None) -> RequestAuthenticator:
    """Build an authenticator with the secret from the environment. Raise `KeyError` if it is not set."""
    if method is None:
        return RequestAuthenticator(None, None, None)
    secret = Secret(os.environ[SECRET_VARIABLE])
    signer = create_signer(SignatureProfile.RELAY, (secret,)) if method is Proof.HMAC else None
    return RequestAuthenticator(method, secret, signer)
