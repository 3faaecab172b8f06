"""Vendors' formats, declared only as data on an endpoint, pass those vendors' libraries."""

from dataclasses import replace

import pytest

from tests.support.installation import api
from tests.support.vendor_requests import SignedRequest
from tests.system.ingest.libraries import DEADLINE, library_verifies

FORMATS = {
    "shopify": {"header": "X-Shopify-Hmac-Sha256", "encoding": "base64"},
    "slack": {
        "header": "X-Slack-Signature",
        "prefix": "v0=",
        "signed_text": "v0:{timestamp}:{body}",
        "timestamp_header": "X-Slack-Request-Timestamp",
    },
    "stripe": {
        "header": "Stripe-Signature",
        "prefix": "v1=",
        "signed_text": "{timestamp}.{body}",
        "timestamp_prefix": "t=",
    },
}


@pytest.mark.parametrize(
    "vendor", ["stripe", *(pytest.param(each, marks=pytest.mark.slow) for each in ("shopify", "slack"))]
)
def test_library_accepts_requests_throughout_a_rotation(running, receiver, vendor):
    fields = {"url": receiver.url(), "signature": "none", "hmac": FORMATS[vendor], "secret": "clé"}
    with api(running.gateway) as client:
        path = "/v1/endpoints/" + client.post("/v1/endpoints", json=fields).raise_for_status().json()["id"]
        for count, rotation in enumerate(
            ({"secret": "clé"}, {"secret": "new"}, {"secret": "new", "overlap_seconds": 0}), 1
        ):
            client.post(f"{path}/rotate-secret", json=rotation).raise_for_status()
            client.post(f"{path}/test").raise_for_status()
            arrivals = receiver.wait_for(count, DEADLINE)
    requests = [SignedRequest(url=receiver.url(), headers=dict(each.headers), body=each.body) for each in arrivals]
    requests.append(replace(requests[0], body=b"{}"))
    assert library_verifies(vendor, "clé", requests) == [True, True, False, False]
    assert library_verifies(vendor, "new", requests) == [False, vendor == "stripe", True, False]
