"""Tests for adding, listing, testing and removing the recipients of notices."""

import asyncio

import httpx
import pytest

from relay.domain import ids
from relay.domain.auth.tenants import TenantKind
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.maintenance.service_settings import save_service_settings
from tests.gateway.api.harness import URL
from tests.services.signals.doctor import doctor, levels, local_doctor
from tests.support.credentials import TENANT, bearer
from tests.support.failing import succeed

NOTICES = "/v1/notices"
EMAIL = "ops@example.com"
SLACK = "https://hooks.slack.com/services/T1/B2/"
OWN = f"/v1/tenants/{TENANT}"


@pytest.fixture
async def admin(harness):
    """Authenticate as the admin of a standard tenant, and return the key."""
    secret = (await harness.credentials.key("admin")).secret
    harness.default_headers[:] = [bearer(secret)]
    return secret


pytestmark = pytest.mark.usefixtures("admin")


async def add(harness, target, **fields):
    reply = await harness.send("POST", f"{NOTICES}/recipients", {"target": target, **fields})
    assert reply.status == 200, reply
    return reply.json()


async def remove(harness, target):
    return await harness.send("POST", f"{NOTICES}/recipients/remove", {"target": target})


async def read(harness, *headers):
    return (await harness.get(NOTICES, *headers)).json()


async def fail(harness):
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=500, reason="status 500")


async def stored_secret(harness, endpoint_id):
    (found,) = (await harness.destinations.read([ids.parse(ids.ENDPOINT, endpoint_id)])).values()
    return found.secret.expose()


async def test_standard_admin_sets_only_its_own_notice_settings(harness):
    settings = {"notification_emails": [EMAIL], "notify_after_seconds": 60}
    await harness.credentials.tenant("acct_other")
    assert (await harness.send("PATCH", OWN, settings)).json().items() >= settings.items()
    assert (await harness.send("PATCH", "/v1/tenants/acct_other", settings)).status == 404
    for body in ({}, settings | {"strict_schemas": True}, {"name": "x"}, {"limits": None}):
        assert (await harness.send("PATCH", OWN, body)).code == "scope_missing"
    for given, status in (({"notify_after_seconds": 90}, 200), ({"strict_schemas": True}, 422)):
        assert (await harness.send("POST", "/v1/config/apply", {"config": {"settings": given}})).status == status
    assert (await read(harness))["notify_after_seconds"] == 90


async def test_customers_key_cannot_set_addresses_or_the_delay(harness, organization):
    customer = organization.customers["ada"]
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=customer)).secret)]
    for method, path, body in (
        ("PATCH", f"/v1/tenants/{customer}", {"notification_emails": [EMAIL]}),
        ("POST", f"{NOTICES}/recipients", {"target": EMAIL}),
        ("POST", f"{NOTICES}/recipients", {"target": URL, "notify_after_seconds": 5}),
    ):
        assert (await harness.send(method, path, body)).code == "scope_missing"
    assert (await read(harness))["data"] == []


async def test_delay_is_the_one_that_applies(harness, organization):
    async def delays():
        return [(await read(harness, *each))["notify_after_seconds"] for each in ((), [("Relay-Tenant", "ada")])]

    assert await delays() == [120, 3600]
    await add(harness, EMAIL, notify_after_seconds=300)
    assert await delays() == [300, 300]


@pytest.mark.parametrize(
    ("target", "url", "has_secret"),
    [
        (f"{SLACK}token", "slack://T1/B2", False),
        ("https://discord.com/api/webhooks/123/token", "discord://123", False),
        (URL, URL, True),
        ("ops@EXAMPLE.com", None, False),
    ],
)
async def test_adding_twice_gives_one_recipient_that_the_same_target_removes(harness, target, url, has_secret):
    first, second = await add(harness, target), await add(harness, target)
    assert (first["url"], first["state"], bool(first["secret"])) == (url, "active", has_secret)
    assert second == first | {"secret": None}
    assert len((await read(harness))["data"]) == 1
    assert (await remove(harness, target)).json()["endpoint_deleted"] is (url is not None)
    assert (await remove(harness, target)).status == 404
    assert (await harness.get("/v1/endpoints")).json()["data"] == []


async def test_concurrent_additions_keep_every_address(harness):
    await asyncio.gather(*(add(harness, f"{name}@example.com") for name in "abc"))
    assert len((await read(harness))["data"]) == 3


async def test_existing_endpoint_gains_and_loses_only_the_type(harness):
    path = f"/v1/endpoints/{(await harness.create(name='ledger', event_types=['a.*']))['id']}"
    await harness.send("POST", f"{path}/pause")
    assert (await add(harness, URL))["state"] == "paused"
    assert (await harness.get(path)).json()["event_types"] == ["a.*", "relay.notice"]
    assert len((await read(harness))["warnings"]) == 1
    assert (await remove(harness, "ledger")).json()["endpoint_deleted"] is False
    assert (await harness.get(path)).json()["event_types"] == ["a.*"]


async def test_adding_again_corrects_a_token_unless_other_events_depend_on_it(harness):
    endpoint = (await add(harness, f"{SLACK}wrong"))["endpoint_id"]
    await harness.send("POST", f"/v1/endpoints/{endpoint}/disable")
    assert (await add(harness, f"{SLACK}right"))["state"] == "active"
    await harness.send("PATCH", f"/v1/endpoints/{endpoint}", {"event_types": ["a"]})
    assert (await harness.send("POST", f"{NOTICES}/recipients", {"target": f"{SLACK}other"})).code == "invalid"
    assert await stored_secret(harness, endpoint) == "right"


async def test_telegram_takes_its_token_separately(harness):
    token = "123456:" + "a" * 35
    added = await add(harness, "telegram://-100123", secret=token)
    assert (added["secret"], await stored_secret(harness, added["endpoint_id"])) == (None, token)


@pytest.mark.parametrize(
    "body",
    [
        {"target": "ops"},
        {"target": "ftp://example.com"},
        {"target": "telegram://-100123"},
        {"target": EMAIL, "secret": "x"},
        {"target": f"{SLACK}token", "secret": "x"},
    ],
)
async def test_bad_target_changes_nothing(harness, body):
    reply = await harness.send("POST", f"{NOTICES}/recipients", body | {"notify_after_seconds": 5})
    notices = await read(harness)
    assert (reply.status, notices["data"], notices["notify_after_seconds"]) == (422, [], 120)


async def test_other_tenants_recipient_is_not_found(harness):
    ours = await add(harness, URL)
    await harness.credentials.tenant("acct_other")
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant="acct_other")).secret)]
    for target in (ours["id"], ours["name"], URL):
        assert (await remove(harness, target)).status == 404
        assert (await harness.send("POST", f"{NOTICES}/test", {"target": target})).status == 404


async def test_address_without_a_mail_server_tells_nobody(harness):
    await add(harness, EMAIL)
    for sends_email, state, result, warnings in ((False, "no_mail_server", None, 1), (True, "active", "pending", 0)):
        await save_service_settings(harness.database, "dispatcher", {"sends_email": str(sends_email)})
        await harness.send("POST", f"{NOTICES}/test")
        notices = await read(harness)
        (recipient,) = notices["data"]
        assert (recipient["state"], recipient["last_result"], len(notices["warnings"])) == (state, result, warnings)


@pytest.mark.parametrize(("attempt", "result"), [(None, "pending"), (succeed, "delivered"), (fail, "failed")])
async def test_endpoints_result_is_that_of_its_latest_notice(harness, attempt, result):
    endpoint = (await add(harness, URL))["endpoint_id"]
    await harness.send("POST", f"{NOTICES}/test")
    receipt = (await harness.send("POST", f"/v1/endpoints/{endpoint}/test")).json()["receipt_id"]
    sent = "update email_recipients set is_test_due = false, last_sent_at = now(), last_receipt_id = $1"
    await harness.sql(sent, ids.parse(ids.RECEIPT, receipt))
    if attempt:
        await attempt(harness)
    (recipient,) = (await read(harness))["data"]
    assert (recipient["last_result"], recipient["detail"] is None) == (result, result == "delivered")
    response = recipient["last_response"]
    shown = response and (response["status_code"], response["snippet"], bool(response["advice"]))
    assert shown == {"delivered": (200, "thanks", True), "failed": (500, "thanks", False)}.get(result)
    assert (await harness.send("POST", f"{NOTICES}/test")).json()["data"][0]["last_response"] is None


async def test_new_recipient_learns_what_it_will_not_hear_about(harness, organization):
    async def gaps(target):
        text = " ".join((await add(harness, target))["not_covered"])
        return {word for word in ("backups", "customer", "recipient", "/readyz") if word in text}

    await harness.credentials.tenant("acct_ops")
    operator = await harness.credentials.key("operator", "admin", tenant="acct_ops")
    assert await gaps(URL) == {"backups", "customer", "recipient", "/readyz"}
    assert await gaps(f"{URL}/2") == {"backups", "customer", "/readyz"}
    harness.default_headers.append(("Relay-Tenant", "ada"))
    assert await gaps(URL) == {"recipient"}
    harness.default_headers[:] = [bearer(operator.secret)]
    assert await gaps(EMAIL) == {"/readyz"}


@pytest.mark.parametrize(
    ("base_url", "host", "warns"),
    [
        ("http://127.0.0.1:8080", "relay.example.com", True),
        ("http://127.0.0.1:8080", "localhost:8080", False),
        ("https://relay.example.com", "10.0.0.5", False),
    ],
)
async def test_local_links_are_a_warning_only_for_a_remote_caller(harness, admin, base_url, host, warns):
    await add(harness, URL)
    await save_service_settings(harness.database, "gateway", {"base_url": base_url})
    async with httpx.AsyncClient(transport=httpx.ASGITransport(harness.app), headers=[bearer(admin)]) as http:
        notices = (await http.get(f"http://{host}{NOTICES}")).json()
    assert (notices["base_url"], bool(notices["warnings"])) == (base_url, warns)


async def test_doctor_warns_while_a_tenant_with_endpoints_has_no_recipient(harness, admin):
    async def found():
        through_api = await doctor(httpx.ASGITransport(harness.app), admin)
        return [levels(each).get("notices") for each in (await local_doctor(harness.database), through_api)]

    assert await found() == [None, None]
    await harness.create()
    assert await found() == ["warning", "warning"]
    assert any("acct_default" in each.text for each in await local_doctor(harness.database) if each.check == "notices")
    await add(harness, EMAIL)
    await harness.credentials.tenant("acct_other", kind=TenantKind.ORGANIZATION)
    assert await found() == [None, None]
    await save_service_settings(harness.database, "dispatcher", {"sends_email": "False"})
    assert await found() == ["warning", "warning"]
