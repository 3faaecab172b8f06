"""`relay doctor` presents the open problems, with one entry for one cause."""

from datetime import timedelta

import httpx
import pytest

from relay.operations.doctor import Level
from relay.operations.doctor.entries import arrange
from relay.operations.doctor.findings import MAX_NAMED
from relay.operations.doctor.receivers import diagnose_receivers
from relay.settings import read
from relay.web.version import VERSION_HEADERS
from tests.services.signals.doctor import doctor, levels, local_doctor
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail, gone, succeed
from tests.support.installation import LOOPBACK, free_port
from tests.support.notices import pass_time


@pytest.fixture
async def key(harness):
    secret = (await harness.credentials.key("operator", "admin")).secret
    harness.default_headers[:] = [bearer(secret)]
    return secret


def headings(findings):
    """Return the check of each entry that a person reads as a problem, except for the missing recipient."""
    leads = [entry[0] for entry in arrange(findings).entries]
    return [lead.check for lead in leads if lead.level in (Level.FAULT, Level.WARNING) and lead.check != "notices"]


async def both_ways(harness, key):
    return await local_doctor(harness.database), await doctor(httpx.ASGITransport(harness.app), key)


async def outage(harness, **fields):
    """Give a new endpoint a dead letter, an old event and an open circuit breaker."""
    await harness.create(name="shop", **fields)
    await harness.post_event()
    await exhaust(harness)
    await harness.post_event()
    await pass_time(harness, timedelta(minutes=20))
    await harness.sql("update journal set committed_at = now() - interval '20 minutes'")
    await harness.sql(
        "update endpoint_state set breaker = 'open', trips = 1, cooldown_until = now() + interval '1 hour'"
    )


def rewriting_signals(harness, change):
    async def respond(request):
        response = await httpx.ASGITransport(harness.app).handle_async_request(request)
        if request.url.path != "/v1/signals":
            return response
        await response.aread()
        return httpx.Response(200, headers=VERSION_HEADERS, json=change(response.json()))

    return httpx.MockTransport(respond)


async def test_one_failing_customer_is_one_entry(harness, organization):
    organization.act_in("ada")
    await outage(harness)
    local, remote = await both_ways(harness, organization.secret)
    assert headings(local) == headings(remote) == ["failing endpoints"]
    for released in ("customers", "failing endpoints", "breakers", "dead letters", "backlog", "signals"):
        assert levels(remote)[released] == "warning"


async def test_one_unreachable_handler_is_one_entry(harness, key):
    await outage(harness)
    await harness.sql("update endpoints set url = $1", f"http://{LOOPBACK}:{free_port()}/")
    probes = await diagnose_receivers(harness.database, read({"RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}), None)
    local, remote = await both_ways(harness, key)
    (entry,) = [entry for entry in arrange((*local, *probes)).entries if entry[0].subjects]
    assert headings((*local, *probes)) == ["endpoint shop"]
    assert [(found.check, found.level) for found in entry] == [
        ("endpoint shop", "fault"),
        ("failing endpoints", "warning"),
    ]
    assert headings(remote) == ["failing endpoints"]


async def test_disabled_endpoint_is_one_finding(harness, key):
    await harness.create(name="shop")
    await harness.post_event()
    await gone(harness)
    await pass_time(harness, timedelta(minutes=20))
    for findings in await both_ways(harness, key):
        assert headings(findings) == ["endpoint shop"]
        assert [found.check for found in findings].count("endpoint shop") == 1


async def test_one_failed_request_at_a_customer_is_no_problem(harness, organization):
    organization.act_in("ada")
    await harness.create()
    await harness.post_event()
    await fail(harness)
    assert [headings(findings) for findings in await both_ways(harness, organization.secret)] == [[], []]


async def dead_letter_at_a_working_endpoint(harness):
    endpoint = await harness.create()
    for outcome in (exhaust, succeed):
        await harness.post_event()
        await outcome(harness)
    return endpoint


async def test_dead_letters_are_an_entry_while_they_are_a_problem_and_then_a_note(harness, key):
    endpoint = await dead_letter_at_a_working_endpoint(harness)
    assert [headings(findings) for findings in await both_ways(harness, key)] == [["dead letters"]] * 2
    await pass_time(harness, timedelta(days=8))
    assert headings(await local_doctor(harness.database)) == ["dead letters"]
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    findings = await local_doctor(harness.database)
    assert headings(findings) == [f"endpoint {endpoint['name']}"]
    assert [note.check for note in arrange(findings).notes] == ["dead letters"]


async def test_customers_dead_letters_are_an_entry(harness, organization):
    organization.act_in("ada")
    await dead_letter_at_a_working_endpoint(harness)
    _, remote = await both_ways(harness, organization.secret)
    assert headings(remote) == ["dead letters"]


async def test_one_failed_request_is_no_finding(harness, key):
    await harness.create()
    await harness.post_event()
    await fail(harness)
    for findings in await both_ways(harness, key):
        assert (headings(findings), "failing endpoints" in levels(findings)) == ([], False)


async def test_list_that_is_cut_short_is_a_warning(harness, key):
    await outage(harness)
    cut = rewriting_signals(harness, lambda signals: signals | {"problems": [], "problems_incomplete": True})
    findings = await doctor(cut, key)
    assert (headings(findings), "endpoints" in levels(findings)) == (["problems"], False)


async def test_many_endpoints_with_one_error_are_one_entry(harness, key):
    for _ in range(MAX_NAMED + 1):
        await harness.create()
    await harness.sql("update endpoint_state set failing_since = now() - interval '1 hour', last_error = 'dns_failed'")
    (finding,) = [each for each in await local_doctor(harness.database) if each.check == "failing endpoints"]
    assert len(finding.subjects) == MAX_NAMED + 1
