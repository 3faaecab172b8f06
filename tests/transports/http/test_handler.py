"""How a vendor's headers combine with an endpoint's own."""

import hashlib
import time
from base64 import b64encode
from datetime import timedelta

import pytest
from standardwebhooks.webhooks import Webhook

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import SendResult
from relay.domain.delivery.vendor_retries import VENDOR_MARK
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.signing import CannotSign
from relay.transports.http.handler import redact_echo
from tests.domain.vendors.sending import NOW, send
from tests.domain.vendors.stored import INGEST, LATER, Stored
from tests.support.every_vendor import EVENT_ID, secret_of, vendor_request
from tests.support.vendor_requests import SignedRequest
from tests.transports.http.handler_requests import build, headers_of
from tests.transports.samples import CLAIMED, DESTINATION


@pytest.mark.parametrize("provider", PROVIDERS)
def test_every_profile_leaves_the_vendors_signature_valid(provider):
    stored = Stored(provider)
    for profile in SignatureProfile:
        request = build(stored, signature=profile)
        received = SignedRequest(request.url, headers_of(request), request.body)
        assert send(provider, received, secrets=[stored.secret]).type == stored.event.type


@pytest.mark.parametrize("provider", sorted(PROVIDERS.keys() - {"token"}))
def test_authentication_is_neither_shown_nor_sent_to_other_endpoints(provider):
    stored = Stored(provider)
    stored.forwarded += (VENDOR_MARK,)
    request = build(stored)
    ends = [headers_of(request)[name][-16:] for name in stored.event.original.layouts]
    echo = redact_echo(SendResult(snippet=str(request.headers).encode()), request.credentials).snippet
    others = [build(stored, source={"is_masked": True}), build(stored, vendor=None), build(stored, origin="example:1")]
    assert ends
    assert not [each for each in ends if each in str([echo, *(other.headers for other in others)])]


@pytest.mark.parametrize("profile", [SignatureProfile.STANDARD, SignatureProfile.SVIX])
def test_a_shared_list_holds_both_signatures(profile):
    request = build(Stored("standard"), signature=profile, now=int(time.time()))
    for secret in (secret_of("standard"), DESTINATION.secret.expose()):
        assert Webhook(secret).verify(request.body, headers_of(request))["id"] == EVENT_ID


def test_an_unverified_signature_cannot_replace_the_endpoints_own():
    stored = Stored(
        "token", vendor_request("token", INGEST, NOW, headers={"webhook-signature": "a", "webhook_id": "b"})
    )
    request = build(stored, signature=SignatureProfile.STANDARD, now=int(time.time()))
    assert Webhook(DESTINATION.secret.expose()).verify(request.body, headers_of(request))


def test_custom_headers_replace_all_but_signatures():
    custom = {"user-agent": "a", "authorization": "b", "x-slack-signature": "c", "x-slack-request-timestamp": "d"}
    assert headers_of(build(Stored("basic"), headers=tuple(custom.items()))).items() >= custom.items()
    slack = headers_of(build(Stored("slack"), headers=tuple(custom.items())))
    assert slack.items() >= (Stored("slack").request.headers | {"user-agent": "a"}).items()


def test_a_custom_header_replaces_the_github_profiles_sha1():
    stored, plain = Stored("github"), {"vendor": None, "signature": SignatureProfile.GITHUB}
    sent = headers_of(build(stored, secret=Secret(stored.secret), **plain))
    assert sent["x-hub-signature"] == stored.request.headers["x-hub-signature"]
    assert headers_of(build(stored, headers=(("x-hub-signature", "a"),), **plain))["x-hub-signature"] == "a"


def test_oauth2_cannot_replace_a_signature():
    request = vendor_request("gocardless", INGEST, NOW)
    request.headers["authorization"] = request.headers.pop("webhook-signature")
    with pytest.raises(CannotSign):
        build(Stored("hmac", request, secret_of("gocardless"), hmac={"header": "authorization"}), oauth2=object())


def test_the_digest_covers_a_refreshed_body():
    request = build(Stored("linear"), now=LATER)
    assert b64encode(hashlib.sha256(request.body).digest()).decode() in headers_of(request)["content-digest"]


@pytest.mark.parametrize(
    ("arguments", "is_temporary"),
    [
        ({"origin": "other"}, False),
        ({"source": {"provider_since": CLAIMED.received_at + timedelta(1)}}, False),
        ({"source": {"options": None}}, True),
        ({"source": {"secret": None, "is_removed": True}}, True),
    ],
)
def test_a_request_that_cannot_be_signed_is_not_built(arguments, is_temporary):
    with pytest.raises(CannotSign) as error:
        build(Stored("slack"), **arguments)
    assert error.value.is_temporary == is_temporary


def test_headers_of_proxies_and_frameworks_reach_no_handler():
    names = """x-real-ip x-forwarded-user x-original-uri cf-ray cf-access-jwt-assertion cf-access-client-id cdn-loop
    ngrok-auth-user-email x-amzn-oidc-identity x-amzn-mtls-clientcert tailscale-user-login x-auth-request-email gap-auth
    gap-signature x-user x-email x-goog-authenticated-user-email x-serverless-authorization x-envoy-internal client-cert
    authorization x-http-method-override x-method remote_user x.user.id x-middleware-subrequest x-hasura-role
    x-amz-invocation-type x-cloudtasks-taskname oidc_claim_sub"""
    own = {"x-amz-sns-message-type", "x-gitlab-instance", "x-user-agent"}
    sent = dict.fromkeys([*names.split(), *own], "a")
    request = build(Stored("slack", vendor_request("slack", INGEST, NOW, headers=sent)))
    assert sent.keys() & headers_of(request).keys() == own


def test_the_query_changes_neither_the_method_nor_the_urls_parameters():
    stored = Stored("github", vendor_request("github", INGEST.partition("?")[0] + "?_method=PUT&a.b=2&c=3", NOW))
    url = "https://example.com/?a_b=1"
    assert (build(stored, url=url).url, build(stored, url=url, gets_vendor_query=False).url) == (url + "&c=3", url)
