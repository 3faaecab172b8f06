"""Build a handler's request."""

import hashlib
from dataclasses import replace

from relay.domain.auth.secret import Secret
from relay.domain.vendors.signing import SigningSource
from relay.transports.http.request import prepare
from tests.domain.vendors.sending import NOW
from tests.domain.vendors.stored import HANDLER
from tests.support.deliveries import changed
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY


def build(stored, *, now=NOW, origin="shop", source=(), **fields):
    vendor = replace(SigningSource("shop", stored.options, stored.secret and Secret(stored.secret)), **dict(source))
    destination = changed(DESTINATION, **{"url": HANDLER, "headers": (), "vendor": vendor} | fields)
    claimed = CLAIMED._replace(
        source=origin,
        forwarded=stored.forwarded,
        payload=stored.event.payload,
        payload_sha256=hashlib.sha256(stored.event.payload).digest(),
        content_type=stored.request.headers["content-type"],
    )
    return prepare(destination, user_agent="Relay/1", timeout_seconds=1).request(
        claimed, timestamp=now, entropy=ENTROPY
    )


def headers_of(request):
    headers = {name.lower(): value for name, value in request.headers}
    assert len(headers) == len(request.headers)
    return headers
