"""A vendor's event as Relay stores it."""

from relay.domain.auth.secret import Secret
from relay.domain.vendors.options import parse_options
from relay.domain.vendors.original import original_as_headers
from relay.domain.vendors.signing import sign_as_vendor
from tests.domain.vendors.sending import NOW, send
from tests.support.every_vendor import EVENT_ID, secret_of, vendor_request
from tests.support.vendor_requests import JSON, SignedRequest, source_fields

TOKEN = "k3Jd9sLq0PzXw7Vb"
INGEST, HANDLER = f"https://relay.example.com/in/{TOKEN}", "https://app.example.com/hook"
LATER = NOW + 3_600


class Stored:
    """An event that a source has accepted."""

    def __init__(self, provider, request=None, secret=None, now=NOW, **overrides):
        self.request = request or vendor_request(provider, INGEST, NOW)
        self.secret = secret or secret_of(provider)
        self.options = parse_options(provider, {"hmac": source_fields(provider).get("hmac"), **overrides})
        self.event = send(provider, self.request, secrets=[self.secret], now=now, **overrides)
        self.forwarded = self.event.forwarded + original_as_headers(self.event.original)

    def sign(self, *secrets, url=HANDLER, body=None, now=NOW, content_type=None):
        own = {"content-type": content_type or self.request.headers.get("content-type", JSON)}
        signed = sign_as_vendor(
            self.options,
            [Secret(each) for each in secrets or [self.secret] if each],
            self.forwarded,
            event_id=EVENT_ID,
            url=url,
            body=body or self.event.payload,
            now=now,
            headers=own.items(),
        )
        return SignedRequest(signed.url, own | dict(signed.authentication + signed.headers), signed.body)
