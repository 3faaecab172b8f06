"""Saving, inheriting and rotating an endpoint's own signature format."""

import hmac

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.transports.http.request import prepare
from tests.extras.config_files.applying import apply, export
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.defaults import rejected, set_defaults
from tests.services.endpoints.editing import OAUTH2, change, destination, sign_in
from tests.transports.samples import BODY, CLAIMED, ENTROPY

HMAC = {"header": "X-Acme-Proof"}
FORMAT = {"hmac": HMAC, "event_id_header": "X-Acme-Id", "event_type_header": "X-Acme-Event"}


def format_of(endpoint):
    return {name: endpoint[name] for name in FORMAT}


async def signs_with(harness, endpoint, key):
    prepared = prepare(await destination(harness, endpoint), user_agent="Relay", timeout_seconds=1)
    request = prepared.request(CLAIMED._replace(sign_with_previous=True), timestamp=1, entropy=ENTROPY)
    return dict(request.headers)["X-Acme-Proof"] == hmac.digest(key, BODY, "sha256").hex()


async def rotate(harness, endpoint, **body):
    return await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/rotate-secret", body)


async def test_edit_that_would_break_the_format_is_rejected(harness):
    signed = {"header": "Authorization", "signed_text": "{header:X-Id}{header:X-Team}{header:webhook-id}{body}"}
    fields = {"hmac": signed, "event_id_header": "X-Id", "headers": {"X-Team": "a"}, "signature": "standard"}
    endpoint = await harness.create(**fields, secret="short!")
    for edit, place in (
        ({"headers": {}}, "/hmac/signed_text"),
        ({"event_id_header": None}, "/hmac/signed_text"),
        ({"signature": "none"}, "/hmac/signed_text"),
        ({"signature": "ed25519"}, "/signature"),
        ({"headers": {"X-Team": "a", "x_id": "b"}}, "/event_id_header"),
        ({"oauth2": OAUTH2}, "/hmac/header"),
        ({"hmac": HMAC | {"algorithm": "ed25519"}}, "/hmac/algorithm"),
    ):
        assert rejected(await change(harness, endpoint, **edit)) == place
        assert rejected(await harness.send("POST", ENDPOINTS, {"url": URL, **fields, **edit})) == place
    assert rejected(await change(harness, endpoint, hmac=HMAC | {"key_encoding": "hex"})) == "/hmac"
    assert rejected(await change(harness, endpoint, hmac=None)) == "/hmac"
    assert (await change(harness, endpoint, hmac=None, signature="relay")).json()["hmac"] is None
    assert rejected(await harness.send("POST", ENDPOINTS, {"transport": "pull", "hmac": HMAC})) == "/hmac"
    keyed = await harness.create(signature="ed25519")
    assert rejected(await change(harness, keyed, hmac=HMAC, signature="svix")) == "/hmac"


async def test_secrets_fit_the_key_encoding(harness):
    endpoint = await harness.create(hmac=HMAC | {"key_encoding": "hex"}, signature="standard")
    assert await signs_with(harness, endpoint, bytes.fromhex(endpoint["secret"]))
    assert rejected(await rotate(harness, endpoint, secret="not hexadecimal at all")) == "/secret"
    rotated = (await rotate(harness, endpoint, overlap_seconds=0)).json()
    assert await signs_with(harness, endpoint, bytes.fromhex(rotated["secret"]))


async def test_single_signature_changes_when_the_overlap_ends(harness):
    endpoint = await harness.create(hmac=HMAC, secret="old")
    assert (await rotate(harness, endpoint, secret="new")).json()["warnings"] == [endpoint["rotation_warning"]]
    assert await signs_with(harness, endpoint, b"old")
    assert (await change(harness, endpoint)).json()["rotation_warning"] != endpoint["rotation_warning"]
    await rotate(harness, endpoint, secret="new", overlap_seconds=0)
    assert await signs_with(harness, endpoint, b"new")
    assert (await change(harness, endpoint, hmac=HMAC | {"rotation": "list"})).json()["rotation_warning"] is None


async def test_new_endpoints_inherit_the_format_and_customers_keep_it(harness, organization):
    earlier = await harness.create()
    colliding = await set_defaults(harness, organization.id, hmac={"header": "webhook-signature"})
    assert rejected(colliding) == "/endpoint_defaults/hmac/header"
    await set_defaults(harness, organization.id, **FORMAT)
    assert (await change(harness, earlier)).json()["hmac"] is None
    assert (await harness.create(hmac=None))["hmac"] is None
    assert (await harness.send("POST", ENDPOINTS, {"transport": "pull"})).json()["hmac"] is None
    await sign_in(harness, organization)
    own = await harness.create(secret="clé")
    assert await signs_with(harness, own, "clé".encode())
    assert format_of((await change(harness, own, url=f"{URL}/2")).json()) == FORMAT
    for name in FORMAT:
        assert rejected(await change(harness, own, **{name: None})) == f"/{name}"
        assert rejected(await harness.send("POST", ENDPOINTS, {"url": URL, name: None})) == f"/{name}"


async def test_attempt_shows_the_format_with_a_masked_signature(harness):
    await harness.create(**FORMAT | {"hmac": HMAC | {"prefix": "mac=", "encoding": "base64", "algorithm": "sha1"}})
    await harness.post_event()
    claimed = await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    headers = (await harness.get(f"/v1/deliveries/{claimed.id}")).json()["attempts"][0]["request"]["headers"]
    assert (headers["X-Acme-Proof"], headers["X-Acme-Id"]) == ("mac=***", claimed.event_id)


@pytest.mark.parametrize(("header", "fails"), [("X-Nonce", False), ("X-Nonce-2", True)])
async def test_preview_has_the_format_and_a_script_must_set_its_signed_header(harness, header, fails):
    code = f"function handler(webhook) {{ webhook.headers = {{'{header}': 'a'}}; return webhook }}"
    signed = HMAC | {"signed_text": "{header:X-Nonce}{body}"}
    endpoint = await harness.create(hmac=signed, transformation={"code": code})
    path = f"{ENDPOINTS}/{endpoint['id']}/transformation/test"
    tested = (await harness.send("POST", path, {"type": "a", "payload": {}})).json()
    assert bool(tested["error"]) is fails
    assert fails or tested["request"]["headers"]["X-Acme-Proof"] == "***"
    assert rejected(await change(harness, endpoint, transformation=None)) == "/hmac/signed_text"


async def test_one_customer_has_another_header(harness, organization):
    await set_defaults(harness, organization.id, **FORMAT)
    own = {"header": "X-Ada", "signed_text": "{header:X-Acme-Id}{body}"}
    assert rejected(await set_defaults(harness, "ada", burst=1)) == "/endpoint_defaults/burst"
    assert (
        rejected(await set_defaults(harness, "ada", hmac={"header": "webhook-id"})) == "/endpoint_defaults/hmac/header"
    )
    for customer in ("ada", "bob", "new"):
        reply = await harness.send("PUT", f"/v1/tenants/{customer}", {"endpoint_defaults": {"hmac": own}})
        assert format_of(reply.json()["endpoint_defaults"]) == FORMAT | {"hmac": own}
    assert (await harness.send("PATCH", "/v1/tenants/bob", {"endpoint_defaults": None})).json()[
        "endpoint_defaults"
    ] is None
    await set_defaults(harness, organization.id, event_id_header=None, burst=7)
    await sign_in(harness, organization)
    created = await harness.create()
    assert (format_of(created), created["burst"]) == (FORMAT | {"hmac": own}, 7)


async def test_file_applies_and_exports_the_format(harness, organization):
    entries = {"inherits": {"url": URL, "secret": "x"}, "plain": {"url": URL, "hmac": None}}
    config = {"settings": {"endpoint_defaults": FORMAT}, "endpoints": entries}
    assert await apply(harness, config) == ["change settings", "create endpoints inherits", "create endpoints plain"]
    exported = await export(harness)
    assert format_of(exported["endpoints"]["inherits"]) == FORMAT
    assert await apply(harness, config, reset_omitted=True) == await apply(harness, exported) == []
    in_hex = {"hmac": HMAC | {"key_encoding": "hex"}}
    assert await apply(harness, {"endpoints": {"plain": in_hex}}) == ["/config/endpoints/plain/hmac"]
    await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {"plain": in_hex | {"secret": "6162"}}}})
    (plain,) = (await harness.get(f"{ENDPOINTS}?search=plain")).json()["data"]
    assert await signs_with(harness, plain, b"ab")


async def test_default_format_yields_to_a_chosen_signature(harness, organization):
    await set_defaults(harness, organization.id, signature="none", hmac={"header": "Stripe-Signature"})
    entries = {
        "ed25519": {"url": URL, "signature": "ed25519"},
        "svix": {"url": URL, "signature": "svix", "key_type": "ed25519"},
        "stripe": {"url": URL, "signature": "stripe"},
        "standard": {"url": URL, "hmac": None},
        "none": {"url": URL, "hmac": None, "signature": "none"},
    }
    await apply(harness, {"endpoints": entries})
    stored = (await export(harness))["endpoints"]
    assert [(stored[name]["signature"], stored[name]["hmac"]) for name in entries] == [(each, None) for each in entries]
    assert await apply(harness, {"endpoints": entries}, reset_omitted=True) == []
    await sign_in(harness, organization)
    assert (await harness.create(signature="ed25519"))["hmac"] is None


async def test_undone_rotation_never_signs_with_the_abandoned_secret(harness):
    endpoint = await harness.create(hmac=HMAC, secret="old")
    assert (await rotate(harness, endpoint, secret="old")).json()["warnings"] == []
    for secret in ("mistake", "old"):
        await rotate(harness, endpoint, secret=secret)
        assert await signs_with(harness, endpoint, b"old")


async def test_second_rotation_reports_that_it_ended_the_overlap(harness):
    endpoint = await harness.create(hmac=HMAC)
    await rotate(harness, endpoint, secret="second")
    warning = (await change(harness, endpoint)).json()["rotation_warning"]
    assert (await rotate(harness, endpoint)).json()["warnings"] == [warning]
    assert await signs_with(harness, endpoint, b"second")


@pytest.mark.parametrize("resends_headers", [False, True])
async def test_public_headers_follow_a_customer_to_another_host(harness, organization, resends_headers):
    public = {"User-Agent": "Acme-Webhooks/1.0", "content-type": "application/json; charset=utf-8"}
    organization.act_in("ada")
    cases = [(public | {"X-Team": "a"}, public), ({"User-Agent": "Acme q8Zr3LkV0xTn7PbW2mYc9HsD"}, {})]
    endpoints = [(await harness.create(headers=headers), kept) for headers, kept in cases]
    await sign_in(harness, organization)
    for endpoint, kept in endpoints:
        shown = {"headers": (await change(harness, endpoint)).json()["headers"]} if resends_headers else {}
        assert (await change(harness, endpoint, url="https://moved.example/hook", **shown)).status == 200
        assert dict((await destination(harness, endpoint)).headers) == kept


async def test_second_rotation_keeps_the_only_secret_that_has_signed(harness):
    endpoint = await harness.create(name="a", hmac=HMAC, signature="none", secret="old")
    for body, key in (
        ({}, b"old"),
        ({"secret": "new"}, b"old"),
        ({"secret": "new", "overlap_seconds": 0}, b"new"),
        ({}, b"new"),
    ):
        secret = (await rotate(harness, endpoint, **body)).json()["secret"]
        assert (await destination(harness, endpoint)).secret.expose() == secret
        assert await signs_with(harness, endpoint, key)
    await apply(harness, {"endpoints": {"a": {"secret": secret}}})  # An apply sets only a value that has changed.
    await apply(harness, {"endpoints": {"a": {"secret": "from a file"}}})
    assert (await destination(harness, endpoint)).secret.expose() == "from a file"
    assert await signs_with(harness, endpoint, b"new")


async def test_format_can_be_removed_once_the_short_secret_stops_signing(harness):
    endpoint = await harness.create(**FORMAT, signature="standard", secret="k3y")
    secret = (await rotate(harness, endpoint)).json()["secret"]
    assert rejected(await change(harness, endpoint, hmac=None)) == "/hmac"
    await rotate(harness, endpoint, secret=secret, overlap_seconds=0)
    assert format_of((await change(harness, endpoint, hmac=None)).json()) == FORMAT | {"hmac": None}


async def test_file_imports_and_rotates_a_secret(harness):
    endpoint = await harness.create(name="a")
    for fields, key in (
        ({"secret": "imported"}, b"imported"),
        ({"secret": "next"}, b"imported"),
        ({"secret": "next", "overlap_seconds": 0}, b"next"),
        ({"secret": "last", "overlap_seconds": 0}, b"last"),
    ):
        config = {"endpoints": {"a": {"hmac": HMAC, **fields}}}
        assert await apply(harness, config)
        assert await signs_with(harness, endpoint, key)
        assert await apply(harness, config) == []
    assert await apply(harness, {"endpoints": {"a": {"overlap_seconds": -1}}}) == [
        "/config/endpoints/a/overlap_seconds"
    ]


async def test_removing_the_only_signature_is_not_silent(harness, organization):
    await set_defaults(harness, organization.id, signature="none", hmac=HMAC)
    assert len((await change(harness, await harness.create(), hmac=None)).json()["warnings"]) == 1
    for tenant in ("ada", organization.id):
        defaults = (await set_defaults(harness, tenant, hmac=None)).json()["endpoint_defaults"]
        assert (defaults["signature"], defaults.get("hmac")) == ("standard", None)


@pytest.mark.usefixtures("organization")
async def test_format_with_a_vendors_secret_warns_until_it_has_the_source(harness):
    secret = "the vendor's secret"
    source = await harness.send(
        "POST", "/v1/sources", {"name": "shop", "provider": "hmac", "hmac": HMAC, "secret": secret}
    )
    assert source.status == 201, source.json()
    endpoint = await harness.create(secret=secret)
    assert len((await change(harness, endpoint, hmac=HMAC)).json()["warnings"]) == 1
    assert (await change(harness, endpoint, source="shop")).json()["warnings"] == []


async def test_file_can_ask_for_unsigned_defaults(harness, organization):
    await set_defaults(harness, organization.id, signature="none", hmac=HMAC)
    await apply(harness, {"settings": {"endpoint_defaults": {"signature": "none", "hmac": None}}})
    assert (await harness.create())["signature"] == "none"


@pytest.mark.parametrize(
    ("fields", "warnings"),
    [({"signature": "ed25519"}, 1), ({"signature": "ed25519", "hmac": None}, 0), ({"signature": "standard"}, 0)],
)
async def test_a_skipped_default_format_gives_a_warning(harness, organization, fields, warnings):
    await set_defaults(harness, organization.id, **FORMAT)
    assert len((await harness.create(**fields))["warnings"]) == warnings


async def test_brief_export_has_only_the_changed_defaults(harness, organization):
    await set_defaults(harness, organization.id, event_id_header="X-Id", timeout_seconds=None)
    brief = (await harness.get("/v1/config?brief=true")).json()
    assert brief["settings"]["endpoint_defaults"] == {"event_id_header": "X-Id", "timeout_seconds": None}
    assert await apply(harness, brief, reset_omitted=True) == []
