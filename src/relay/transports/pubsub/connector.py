"""Publish messages with a self-signed token (Google's AIP-4111), which needs no token server."""

from math import inf

from joserfc import jwt
from joserfc.jwk import RSAKey

from relay.domain.delivery.request import OutboundRequest, RequestOptions, SendResult
from relay.domain.endpoints.destination import Destination
from relay.transports.connector import Network
from relay.transports.message import Message
from relay.transports.pubsub.credentials import ServiceAccountKey
from relay.transports.pubsub.publish import publish_body, read_publish
from relay.transports.pubsub.rsa_key import load_key
from relay.transports.redaction import Redactor

AUDIENCE = "https://pubsub.googleapis.com/"
TOKEN_SECONDS = 3600
REUSE_SECONDS = 60
"""How far the clock may move, in either direction, before Relay signs a new token."""

MAX_RESPONSE_BYTES = 32 * 1024


class _Tokens:
    """Signs tokens with one key, and reuses the latest for `REUSE_SECONDS`."""

    def __init__(self, key: ServiceAccountKey) -> None:
        self._key = key
        self._signer = RSAKey.import_key(load_key(key.private_key.expose()))
        self._token, self._issued_at = "", -inf

    def get(self, now: int) -> str:
        if abs(now - self._issued_at) > REUSE_SECONDS:
            email = self._key.client_email
            claims = {"iss": email, "sub": email, "aud": AUDIENCE, "iat": now, "exp": now + TOKEN_SECONDS}
            self._token = jwt.encode({"alg": "RS256", "kid": self._key.private_key_id}, claims, self._signer)
            self._issued_at = now
        return self._token


class Publisher:
    """The connector for one topic. It never checks the topic first, because a publisher may lack that permission."""

    def __init__(self, destination: Destination, url: str, key: ServiceAccountKey | None, network: Network) -> None:
        self._url = url
        self._public_only = destination.public_only
        self._options = RequestOptions(tls=destination.tls, snippet_bytes=MAX_RESPONSE_BYTES)
        self._tokens = _Tokens(key) if key else None
        self._key_id = key.private_key_id if key else ""
        self._network = network

    async def send(self, message: Message, /, *, deadline: float) -> SendResult:
        body = publish_body(message)
        token = self._tokens.get(message.timestamp) if self._tokens else ""
        authorization = [("Authorization", f"Bearer {token}")] if token else []
        seconds = deadline - self._network.clock()
        request = OutboundRequest(
            url=self._url,
            display_url=self._url,
            headers=(("Content-Type", "application/json"), *authorization),
            body=body,
            timeout_seconds=seconds,
            silence_seconds=seconds,
            options=self._options,
            public_only=self._public_only,
        )
        response = await self._network.request(request)
        return Redactor([token]).redact(read_publish(response, self._key_id))

    async def close(self) -> None:
        """Do nothing, because the connections belong to the HTTP sender."""
