"""Queue endpoints in the portal."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.gateway.api.harness import attempt_record
from tests.services.endpoints.queue_endpoints import FORMS_WITH_A_SECRET_IN_A_URL, QUEUE, offer
from tests.support.credentials import bearer


async def test_customer_adds_and_edits_a_listed_queue(harness, organization):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    new, edit = f"{BASE}/endpoints/new", f"{BASE}/endpoints/{{id}}/edit"
    assert "aws_access_key_id" not in (await ada.open("GET", new)).markup
    await offer(organization, "sqs")
    fields = {"url": QUEUE["url"], "aws_secret_access_key": "hunter"}
    incomplete = (await ada.open("POST", new, **fields)).markup
    assert [each in incomplete for each in ("aws_access_key_id", "hunter", "aws_use_relay")] == [True, False, False]
    fields["aws_access_key_id"] = "AKIDEXAMPLE"
    await ada.open("POST", new, **fields)

    organization.act_in("ada")
    ada.ids["endpoints"] = (await harness.pages("/v1/endpoints"))[0]["id"]
    fields["aws_secret_access_key"] = "***"
    await ada.open("POST", edit, **fields, description="changed")
    assert (await ada.open("POST", edit, **fields | {"url": QUEUE["url"] + "2"})).status == 422
    (saved,) = await harness.pages("/v1/endpoints")
    assert (saved["url"], saved["description"]) == (QUEUE["url"], "changed")


async def test_order_warning_names_no_option_that_the_form_lacks(harness, organization):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    organization.act_in("ada")
    created = await harness.create(**QUEUE | {"url": QUEUE["url"] + ".fifo"}, ordering="none")
    ada.ids["endpoints"] = created["id"]
    for path in ("", "/edit"):
        (warning,) = (await ada.open("GET", f"{BASE}/endpoints/{{id}}{path}")).texts("data-warning")
        assert [warning] == created["warnings"]
        assert "`ordering`" not in warning


async def test_secret_in_a_queues_url_is_not_shown_again(harness, organization):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    await offer(organization, "sqs")
    for fields in FORMS_WITH_A_SECRET_IN_A_URL:
        page = await ada.open("POST", f"{BASE}/endpoints/new", **fields)
        assert (page.status, "hunter" in page.markup) == (422, False), fields


@pytest.mark.parametrize(("error", "is_quoted"), [("misconfigured", True), ("connect_failed", False)])
async def test_banner_quotes_only_the_services_error(harness, organization, error, is_quoted):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    organization.act_in("ada")
    ada.ids["endpoints"] = (await harness.create(**QUEUE))["id"]
    await harness.post_event()
    record = attempt_record(await harness.claim(), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE)
    await harness.queue.record([record._replace(status_code=None, error_class=error, reason=f"{error}: CAUSE")])
    markup = (await ada.open("GET", f"{BASE}/endpoints/{{id}}")).markup
    assert 'data-fact="cause"' in markup
    assert ("<dd>CAUSE</dd>" in markup) == is_quoted


async def test_error_detail_stays_in_its_tenant_and_is_erased(harness, organization):
    organization.act_in("ada")
    path = f"/v1/endpoints/{(await harness.create(**QUEUE))['id']}/health"
    await harness.post_event()
    record = attempt_record(await harness.claim(), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=None)
    await harness.queue.record([record._replace(error_class="misconfigured", reason="misconfigured: private-4f9a1c")])

    async def read_as(uid):
        key = await harness.credentials.key("read", tenant=organization.customers[uid])
        harness.default_headers[:] = [bearer(key.secret)]
        return await harness.get(path)

    assert (await read_as("bob")).status == 404
    health = (await read_as("ada")).json()
    assert health["last_error_detail"] == "private-4f9a1c"
    assert health["last_error_detail"] in health["failures"][0]["reason"]
    organization.act_in("ada")
    await harness.send("DELETE", f"/v1/receipts/rcp_{record.receipt_id.hex}/payload")
    assert "private-4f9a1c" not in str((await read_as("ada")).json())
