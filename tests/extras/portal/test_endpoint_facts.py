"""The endpoint's page states how requests are signed, and the limits that really apply."""

import re
from dataclasses import replace
from uuid import uuid4

import pytest

from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.own_format import parse_format
from relay.domain.endpoints.signing import create_signer, new_secret
from relay.domain.vendors.request import VendorRequest
from relay.extras.portal.app import create_portal
from relay.extras.portal.pages.endpoints.facts import PROFILE_FORMATS
from tests.extras.console.harness import text_of
from tests.extras.portal.customer import BASE, Customer, new_session

PAGE = f"{BASE}/endpoints/{{id}}"
NOW, BODY = 1_700_000_000, b'{"a": 1}'


async def open_endpoint(harness, organization, path=PAGE, **fields):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    endpoint = await harness.create(**fields)
    ada = Customer(create_portal(harness.api.state.deps), token, {"endpoints": endpoint["id"]})
    return await ada.open("GET", path)


def numbers(page, attribute):
    (text,) = page.texts(attribute)
    return [int(number) for number in re.findall(r"\d+", text)]


@pytest.mark.parametrize("profile", PROFILE_FORMATS)
def test_described_format_gives_the_profiles_signatures(profile):
    secrets = (new_secret(b"n" * 32), new_secret(b"o" * 32))
    headers = create_signer(profile, secrets).headers(NOW, uuid4(), "a", BODY)
    sent = {name.lower(): value for name, value in headers}
    request = VendorRequest("POST", "", [(name.encode(), value.encode()) for name, value in sent.items()], BODY)
    described = parse_format(PROFILE_FORMATS[profile]).sign(request, [each.expose() for each in secrets], NOW)
    assert described
    assert dict(described).items() <= sent.items()


async def test_every_signature_format_is_described(harness, organization):
    own = {"signature": "none", "hmac": {"header": "X-Sig", "signed_text": "{url}\n{body}"}}
    for fields in (own, *({"signature": profile} for profile in SignatureProfile)):
        page = await open_endpoint(harness, organization, **fields)
        facts = "".join(re.findall(r"data-format>(.*?)</dl>", page.markup, re.DOTALL))
        assert ("{signature}" in facts and "{body}" in text_of(facts)) == (fields != {"signature": "none"}), fields


@pytest.mark.parametrize(
    ("fields", "unsigned"),
    [
        ({"signature": "relay"}, ["id", "type"]),
        ({"signature": "standard"}, ["type"]),
        ({"signature": "ed25519"}, ["type"]),
        ({"signature": "standard", "event_id_header": "X-Id"}, ["id", "type"]),
        ({"hmac": {"header": "X-Sig", "signed_text": "{header:relay-delivery-id}.{body}"}}, ["type"]),
        ({"hmac": {"header": "X-Sig", "signed_text": "{header:X-Type}.{body}"}, "event_type_header": "X-Type"}, ["id"]),
    ],
)
async def test_page_says_which_headers_are_not_signed(harness, organization, fields, unsigned):
    page = await open_endpoint(harness, organization, **fields)
    assert re.findall(r'data-unsigned="(\w+)"', page.markup) == unsigned


@pytest.mark.parametrize(
    ("fields", "timeout", "retries"),
    [
        ({"timeout_seconds": 7, "retry": {"preset": "svix"}}, [7], [1, 3]),
        ({"timeout_seconds": None, "retry": {"max_attempts": 1}}, [5, 10], []),
        ({"timeout_seconds": 7, "max_age_seconds": 120}, [7], [2]),
    ],
)
async def test_timeout_and_retries_are_the_effective_ones(harness, organization, fields, timeout, retries):
    page = await open_endpoint(harness, organization, retry_on="all", **fields)
    assert (numbers(page, 'id="timeout"'), numbers(page, 'id="retries"')) == (timeout, retries)


@pytest.mark.parametrize(("seconds", "rotation", "shown"), [(7_200, "both", [2]), (0, "no-overlap", [])])
async def test_rotation_states_the_servers_overlap(harness, organization, seconds, rotation, shown):
    harness.api.state.deps = replace(harness.api.state.deps, secret_overlap_seconds=seconds)
    page = await open_endpoint(harness, organization, f"{PAGE}/rotate-secret")
    assert numbers(page, f'data-stake="{rotation}"') == shown


async def test_vendors_events_have_their_own_retries(harness, organization):
    organization.act_in("ada")
    await harness.send("POST", "/v1/sources", {"name": "github", "provider": "github", "secret": "s" * 20})
    page = await open_endpoint(harness, organization, retry={"preset": None}, retry_on="all")
    assert numbers(page, 'id="retries"')[:3] == [23, 30, 3]  # 23 minutes 30 seconds, and 3 days.
