"""The receiving path's example handler accepts only the requests that Stripe's library accepts."""

import runpy
import time

import pytest
import stripe

from tests.docs.tree import ROOT

SECRET = "whsec_example"
BODY = '{"id": "evt_1"}'
verify = runpy.run_path(str(ROOT / "examples/stripe_handler.py"))["verify"]


def header(secret=SECRET, body=BODY, age=0):
    return stripe.WebhookSignature.generate_signature_header(body, secret, int(time.time()) - age)


def test_stripes_signature_is_accepted_among_others():
    assert verify(SECRET, f"{header()},v0=other", BODY.encode())


@pytest.mark.parametrize("change", [{"secret": "whsec_other"}, {"body": "{}"}, {"age": 3600}], ids=str)
def test_forged_or_old_request_is_rejected(change):
    assert not verify(SECRET, header(**change), BODY.encode())


@pytest.mark.parametrize("malformed", ["", "t=soon,v1=é"])
def test_malformed_header_is_rejected(malformed):
    assert not verify(SECRET, malformed, BODY.encode())
