"""Sample chat destinations, with helpers that build messages and read responses."""

import json
from dataclasses import replace
from typing import Any

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import SendResult
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.transports.interface import Platforms, PreparedDestination
from relay.transports.registry import prepare
from tests.support.deliveries import changed
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY, TIMESTAMP

BOT_SECRET = "AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
BOT = f"110201543:{BOT_SECRET}"
HOOK = "aB3-_xY0aB3-_xY0aB3-_xY0"
PLATFORMS = Platforms(
    telegram="https://telegram.example", discord="https://discord.example/api", slack="https://slack.example"
)

_CHAT = {"signature": SignatureProfile.NONE, "headers": (), "previous_secret": None}
TELEGRAM = changed(
    DESTINATION,
    transport="telegram",
    url="telegram://-1001234567890",
    secret=Secret(BOT),
    **_CHAT,  # type: ignore[arg-type] # The mapping holds fields of different types.
)
DISCORD = changed(
    DESTINATION,
    transport="discord",
    url="discord://4711",
    secret=Secret(HOOK),
    **_CHAT,  # type: ignore[arg-type] # The mapping holds fields of different types.
)
SLACK = replace(DISCORD, transport="slack", url="slack://T1/B2")


def prepared(destination: Destination) -> PreparedDestination:
    """Prepare the destination as the dispatcher would."""
    return prepare(destination, user_agent="Relay/1.2.3", timeout_seconds=10.0, platforms=PLATFORMS)


def event(payload: bytes | str, content_type: str = "text/plain", **changes: Any) -> ClaimedDelivery:
    """Return a claimed delivery with the given payload."""
    body = payload.encode() if isinstance(payload, str) else payload
    return CLAIMED._replace(payload=body, content_type=content_type, **changes)


def message(destination: Destination, claimed: ClaimedDelivery) -> dict[str, Any]:
    """Return the JSON body that is sent for the delivery."""
    request = prepared(destination).request(claimed, timestamp=TIMESTAMP, entropy=ENTROPY)
    body_json: dict[str, Any] = json.loads(request.body)
    return body_json


def message_text(destination: Destination, claimed: ClaimedDelivery) -> str:
    """Return the text that appears in the chat."""
    body_json = message(destination, claimed)
    text: str = body_json["text" if destination.transport == "telegram" else "content"]
    return text


def read_response(destination: Destination, status: int, body: object, *headers: tuple[str, str]) -> SendResult:
    """Return the transport's interpretation of a response."""
    snippet = body if isinstance(body, bytes) else json.dumps(body, separators=(",", ":")).encode()
    return prepared(destination).read(SendResult(status, headers=headers, snippet=snippet))
