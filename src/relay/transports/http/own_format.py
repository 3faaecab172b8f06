"""Add the headers of an endpoint's own format: its `hmac` signature, and its names for the event's ID and type.

They are added to a finished request, so that the signature covers exactly what is sent.
"""

from dataclasses import dataclass

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import encode_header_id, encode_header_value
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import OutboundRequest
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.format_secrets import check_imported_secret
from relay.domain.endpoints.own_format import has_format, parse_format
from relay.domain.endpoints.signing import Headers
from relay.domain.vendors.header_names import header_key
from relay.domain.vendors.request import VendorRequest
from relay.domain.vendors.signatures.schemes import Hmac
from relay.domain.vendors.signatures.timestamps import FORMATS, format_timestamp
from relay.transports.http.handler import HandlerRequest


@dataclass(frozen=True, slots=True)
class OwnFormat:
    """An endpoint's `hmac` signature and event headers. Header names keep the case that the user gave."""

    id_header: str | None
    type_header: str | None
    hmac: dict[str, str]  # The option as the user wrote it.
    scheme: Hmac | None  # The parsed option, or None if the endpoint has no `hmac`.
    secrets: tuple[Secret, ...]  # The current secret, and then the previous one, if any.

    @classmethod
    def of(cls, destination: Destination) -> OwnFormat | None:
        """Return None if the endpoint has no format of its own. Raise `ValueError` if its secret cannot sign."""
        if not has_format(destination):
            return None
        hmac, scheme = destination.hmac or {}, None
        secrets = tuple(filter(None, (destination.secret, destination.previous_secret)))
        if hmac:
            check_imported_secret(destination.options.signature, hmac, destination.secret.expose())
            scheme = parse_format(hmac)
            secrets = tuple(secret for secret in secrets if scheme.can_sign(secret.expose()))
        return cls(destination.options.event_id_header, destination.options.event_type_header, hmac, scheme, secrets)

    def apply(
        self, request: OutboundRequest, claimed: ClaimedDelivery, custom: Headers, timestamp: int, *, is_rotating: bool
    ) -> OutboundRequest:
        """Return the request with the format's headers. A script's `custom` headers can replace the ID and type."""
        event_id = claimed.event_id
        # HTTP would strip an ID's outer whitespace, so such an ID needs the encoding that also escapes spaces.
        encode = encode_header_value if event_id == event_id.strip() else encode_header_id
        set_by_script = {name.lower() for name, _ in custom}
        for name, value in ((self.id_header, encode(event_id)), (self.type_header, claimed.type)):
            if name and name.lower() not in set_by_script:
                request.headers = _with_header(request.headers, name, value)
        if self.scheme is None:
            return request
        secrets = self.secrets if is_rotating else self.secrets[:1]
        if not self.scheme.lists_signatures:
            secrets = secrets[-1:]  # If only one signature fits, the previous secret signs until the rotation ends.
        return self._sign(request, self.scheme, secrets, timestamp)

    def _sign(self, request: OutboundRequest, scheme: Hmac, secrets: tuple[Secret, ...], now: int) -> HandlerRequest:
        """Add the timestamp and signature headers. The result names its signature, so that it can be redacted."""
        headers = request.headers
        if name := self.hmac.get("timestamp_header"):
            # A timestamp format is defined by an example of it.
            example = FORMATS.get(self.hmac.get("timestamp_header_format", ""), scheme.timestamp_example)
            headers = _with_header(headers, name, format_timestamp(now, example))
        # The scheme also verifies vendors' requests, so it takes the request in the form in which a receiver sees it.
        received = [(name.lower().encode(), value.encode().strip()) for name, value in headers]
        unsigned = VendorRequest("POST", request.url, received, request.body)
        signature_headers = dict(scheme.sign(unsigned, [secret.expose() for secret in secrets], now))
        signature = signature_headers[scheme.header]
        return HandlerRequest(
            url=request.url,
            display_url=request.display_url,
            headers=_with_header(headers, self.hmac["header"], signature),
            body=request.body,
            timeout_seconds=request.timeout_seconds,
            silence_seconds=request.silence_seconds,
            options=request.options,
            public_only=request.public_only,
            credentials=(signature,),
        )


def _with_header(headers: Headers, name: str, value: str) -> Headers:
    """Set a header. It replaces any of that name that came with the event."""
    key = header_key(name)
    others = []
    for header in headers:
        other_name, _ = header
        # Comparing the lengths first saves a call for most headers.
        is_replaced = len(other_name) == len(key) and header_key(other_name) == key
        if not is_replaced:
            others.append(header)
    return (*others, (name, value))
