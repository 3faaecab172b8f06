"""The vendors' own libraries agree with a real gateway, and accept the requests that handlers get."""

import json
import time
from dataclasses import replace
from uuid import UUID, uuid4

import pytest

from relay.domain.auth.secret import Secret
from tests.domain.vendors.stored import INGEST, Stored
from tests.support.every_vendor import PUBLIC_KEYS, secret_of, vendor_request
from tests.support.installation import UNLIMITED, api
from tests.support.vendor_requests import (
    JSON,
    SAMPLE_TYPES,
    SignedRequest,
    signed_request,
    source_fields,
    vendor_secret,
)
from tests.system.conftest import LONG_TIMEOUTS, SharedRelay, shared_installation
from tests.system.ingest.libraries import DEADLINE, HANDLER_LIBRARIES, LARGE_LIBRARIES, library_verifies
from tests.system.ingest.vendor_installation import ALL_TYPES
from tests.transports.http.handler_requests import build, headers_of

CHECKS_AGE = {"gitlab", "paddle", "slack", "standard", "stripe"}
TWILIO_SHA256 = {"x-twilio-webhooks-signature-settings": "key=shared,algorithm=HMAC_SHA256"}


@pytest.fixture(scope="module")
def relay(request):
    """An installation of this module's own, because sources need an admin key."""
    yield from shared_installation(request, LONG_TIMEOUTS)


@pytest.fixture(scope="module")
def admin(relay):
    gateway, dispatcher = relay.gateway(), relay.dispatcher()
    assert dispatcher.started
    with api(gateway) as client:
        key = client.post("/v1/keys", json={"name": "admin", "scopes": ["admin"]}).raise_for_status().json()
        client.headers["authorization"] = f"Bearer {key['secret']}"
        yield client


@pytest.fixture
async def running(relay, admin, receiver):
    """A view of this test's events, all of which go to `receiver`."""
    endpoint = (
        admin.post("/v1/endpoints", json={"url": receiver.url(), "event_types": ALL_TYPES, **UNLIMITED})
        .raise_for_status()
        .json()
    )
    newest = await relay.fetch("select id from receipts order by id desc limit 1")
    yield SharedRelay(relay, newest[0]["id"] if newest else UUID(int=0))
    admin.delete(f"/v1/endpoints/{endpoint['id']}").raise_for_status()


def create_source(admin, provider):
    fields = {"name": f"{provider}-{uuid4().hex}", **source_fields(provider)}
    return admin.post("/v1/sources", json=fields).raise_for_status().json()["ingest_url"]


def post_all(gateway, requests):
    with api(gateway) as client:
        assert all(each.url.startswith(gateway.url) for each in requests)
        return [client.post(each.url, headers=each.headers, content=each.body).status_code for each in requests]


def types_and_bodies(receiver):
    return sorted((dict(arrival.headers)["relay-event-type"], arrival.body) for arrival in receiver.received())


@pytest.mark.parametrize(
    ("provider", "library", "variant"),
    [
        ("stripe", "stripe", {}),
        ("github", "octokit", {}),
        ("standard", "standardwebhooks", {}),
        # GitLab and Meta have no library, but use the schemes of these.
        ("gitlab", "standardwebhooks", {}),
        ("meta", "octokit", {}),
        pytest.param("standard", "svix", {}, marks=pytest.mark.slow),
        *(pytest.param(name, name, {}, marks=pytest.mark.slow) for name in LARGE_LIBRARIES),
        pytest.param("twilio", "twilio", {"headers": TWILIO_SHA256}, marks=pytest.mark.slow),
        pytest.param(
            "twilio", "twilio", {"body": b'["sample"]', "headers": {"content-type": JSON}}, marks=pytest.mark.slow
        ),
    ],
)
async def test_the_gateway_agrees_with_the_library(running, admin, receiver, provider, library, variant):
    url = create_source(admin, provider) + "?account=a%20b"
    authentic = signed_request(provider, url, **variant)
    altered = replace(authentic, body=authentic.body.replace(b"sample", b"simple"))
    wrong_secret = signed_request(provider, url, secret=vendor_secret(provider, "other"), **variant)
    stale = signed_request(provider, url, timestamp=time.time() - 600, **variant)
    requests = [authentic, altered, wrong_secret, stale]
    expected = [True, False, False, provider not in CHECKS_AGE]

    # Linear's library rejects an old body. Relay accepts it, because Linear's retries may repeat the body.
    by_library = [*expected[:3], expected[3] and library != "linear"]
    assert library_verifies(library, vendor_secret(provider), requests) == by_library
    assert post_all(running.gateway, requests) == [200 if valid else 401 for valid in expected]
    await running.wait_until_delivered(sum(expected), DEADLINE)
    assert (SAMPLE_TYPES[provider], authentic.body) in types_and_bodies(receiver)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("provider", "library"),
    [
        *((name, name) for name in ("stripe", *LARGE_LIBRARIES, *HANDLER_LIBRARIES)),
        *((name, "octokit") for name in ("github", "meta")),
        *((name, "standardwebhooks") for name in ("standard", "gitlab")),
        *((name, "svix") for name in ("clerk", "resend")),
    ],
)
def test_the_library_accepts_a_handlers_retry_after_a_rotation(provider, library):
    now = int(time.time())
    sent_at, seed = (now, "first") if provider in PUBLIC_KEYS else (now - 3_600, "next")
    stored = Stored(provider, vendor_request(provider, INGEST + "?a=b%20c", sent_at), now=sent_at)
    secret = secret_of(provider, seed)
    retry = build(stored, now=now, source={"secret": Secret(secret), "previous_secret": Secret(stored.secret)})
    received = SignedRequest(retry.url, headers_of(retry), retry.body)
    altered = replace(received, body=received.body.replace(b"sample", b"simple"))
    assert library_verifies(library, secret, [received, altered]) == [True, False]


async def test_githubs_examples_arrive_once_and_unchanged(running, admin, receiver, payloads):
    url = create_source(admin, "github")
    requests = [signed_request("github", url, each.body, headers={"x-github-event": each.event}) for each in payloads]

    assert set(post_all(running.gateway, requests * 2)) == {200}

    await running.wait_until_delivered(len(payloads), DEADLINE)
    assert types_and_bodies(receiver) == sorted((github_type(each), each.body) for each in payloads)


def github_type(payload):
    action = json.loads(payload.body).get("action")
    return f"github.{payload.event}.{action}" if action else f"github.{payload.event}"
