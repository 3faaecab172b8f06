"""Customers that left long ago do not push a new problem off a list."""

from datetime import timedelta

import httpx
import pytest

from tests.services.signals.doctor import doctor, local_doctor
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail, gone, succeed
from tests.support.notices import pass_time
from tests.support.organizations import create_organization

LEFT = ("bob", "cyd", "dan")


@pytest.fixture
async def organization(harness, monkeypatch):
    """An organization with the customer `ada`, and more customers that have left than a list can name."""
    monkeypatch.setattr("relay.services.signals.service.PROBLEMS_SECONDS", 60)
    monkeypatch.setattr("relay.store.notices.summary.MAX_CUSTOMER_SUBJECTS", len(LEFT) - 1)
    monkeypatch.setattr("relay.operations.doctor.problems.MAX_LISTED", len(LEFT) - 1)
    created = await create_organization(harness, uids=("ada", *LEFT))
    for customer in LEFT:
        created.act_in(customer)
        await harness.create(name="left")
        await harness.post_event()
        await gone(harness)
    await pass_time(harness, timedelta(days=2))
    return created


async def test_list_has_a_working_endpoint_that_is_missing_an_event(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create()
    for outcome in (exhaust, succeed):
        await harness.post_event()
        await outcome(harness)
    organization.act_in()

    problems = (await harness.get("/v1/signals?include_customers=true")).json()["problems"]

    assert [each["kind"] for each in problems if each["subject_id"] == endpoint["id"]] == ["dead_letters"]


@pytest.mark.usefixtures("organization")
@pytest.mark.parametrize("tenant", ["acct_a", "acct_z"])
async def test_doctor_has_another_tenants_outage(harness, tenant):
    await harness.credentials.tenant(tenant)
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=tenant)).secret)]
    endpoint = await harness.create()
    await harness.post_event()
    await fail(harness)
    await pass_time(harness, timedelta(minutes=3))
    operator = (await harness.credentials.key("operator", "admin")).secret

    for findings in (await local_doctor(harness.database), await doctor(httpx.ASGITransport(harness.app), operator)):
        assert any(endpoint["id"] in finding.text for finding in findings)
