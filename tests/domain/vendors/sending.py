"""Pass signed requests to `receive`."""

from dataclasses import replace

from relay.domain.vendors.options import check_secret, parse_options
from relay.domain.vendors.receive import receive
from relay.domain.vendors.request import VendorRequest
from tests.support.vendor_requests import signed_request, source_fields, vendor_secret

URL = "https://relay.example.com/in/abc"
NOW = 1_800_000_000


def sign(provider, body=None, url=URL, timestamp=NOW, **arguments):
    return signed_request(provider, url, body, timestamp=timestamp, **arguments)


def with_headers(request, headers):
    return replace(request, headers=request.headers | headers)


def send(provider, request, *, secrets=None, method="POST", verify_token=None, now=NOW, **overrides):
    options = parse_options(provider, {"hmac": source_fields(provider).get("hmac"), **overrides})
    texts = [vendor_secret(provider)] if secrets is None else secrets
    checked = [check_secret(options.provider, text) for text in texts if text]
    headers = [(name.encode(), value.encode()) for name, value in request.headers.items()]
    sent = VendorRequest(method, request.url, headers, request.body).decompressed(1 << 20)
    return receive(options, checked, verify_token, sent, now)
