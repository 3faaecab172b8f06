"""A team hears when an application cannot publish or soon will not, and again when it can."""

import pytest

from tests.extras.notices.team import team
from tests.services.sources.management import SOURCES, SUBJECT, authenticate, create_source, patch
from tests.support.certificates import ClientCA
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.producers import certificate_header, pass_minutes, publish

__all__ = ["team"]

FAILING, RECOVERED = ["chat producer_failing"], ["chat producer_recovered"]
SILENT, RESUMED = ["chat source_silent"], ["chat source_resumed"]
DAY = 24 * 60


@pytest.fixture
def authority(tmp_path):
    return ClientCA(tmp_path)


@pytest.fixture
async def hear(harness, team):
    """Return a function that lets some minutes pass, and returns the new notices."""
    await authenticate(harness)
    await team.subscribe()
    await harness.create(name="ledger", event_types=["invoice.*", "shipment.*"])

    async def hear(minutes=0):
        await pass_minutes(harness, minutes)
        return await team.hear()

    return hear


async def counted(harness):
    await harness.producers.flush()
    return [tuple(row) for row in await harness.sql("select producer, cause, events from producer_errors order by 1")]


async def test_a_wrong_secret_is_reported_although_another_instance_succeeds(harness, team, hear):
    source = await create_source(harness, auth=["hmac"])
    assert [await publish(harness, signed_with="old") for _ in range(4)] == [401] * 4
    assert await hear(2) == []
    assert await publish(harness, signed_with="old") == 401
    assert await publish(harness, signed_with=source["secret"]) == 202
    assert await hear(2) == FAILING
    assert "billing" in team.notice["text"]
    assert await hear(90) == []
    assert await publish(harness, signed_with=source["secret"]) == 202
    assert await hear() == RECOVERED


async def test_a_forbidden_type_is_reported_until_it_is_accepted(harness, team, hear):
    source = await create_source(harness, auth=["bearer"], event_types=["shipment.*"])
    key = bearer(source["secret"])
    assert [await publish(harness, key) for _ in range(5)] == [403] * 5
    assert await hear(2) == FAILING
    assert "invoice.paid" in team.notice["text"]
    assert await publish(harness, key, event_type="shipment.sent") == 202
    assert await hear(90) == []
    await patch(harness, source, event_types=None)
    assert await publish(harness, key) == 202
    assert await hear() == RECOVERED


async def test_each_remedy_follows_its_producer(harness, team, hear):
    await create_source(harness, auth=["hmac"])
    shipping = await create_source(harness, "warehouse", auth=["bearer"], event_types=["shipment.*"])
    for _ in range(5):
        await publish(harness, signed_with="old")
        await publish(harness, bearer(shipping["secret"]))
    assert await hear(2) == FAILING
    blocks = team.notice["text"].split("\n\n")
    assert any("billing" in block and "clock" in block and "warehouse" not in block for block in blocks)
    assert any("warehouse" in block and "event_types" in block and "billing" not in block for block in blocks)


async def test_an_expiring_certificate_is_reported_until_a_new_one_publishes(harness, hear, authority):
    await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    expiring = certificate_header(authority, days_old=87, days_left=3)
    assert await publish(harness, expiring) == 202
    assert await hear(2) == FAILING
    assert await hear(5 * DAY) == []  # By now, its handshakes would fail. That silence is no recovery.
    assert await publish(harness, certificate_header(authority, days_old=1, days_left=89)) == 202
    assert await hear(5) == RECOVERED


async def test_a_customers_namesake_does_not_renew_its_organizations_certificate(harness, authority):
    await create_organization(harness, "acct_org", uids=("ada",))
    namesake = await create_source(harness, auth=["bearer"], tenant="ada")
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]
    await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT, tenant="acct_org")
    assert await publish(harness, certificate_header(authority, days_old=87, days_left=3)) == 202
    await pass_minutes(harness, 5 * DAY)
    assert await publish(harness, bearer(namesake["secret"])) == 202
    await pass_minutes(harness, 5)
    assert await harness.count("producer_errors p where is_failing_producer(p)") == 1


async def test_an_expiring_certificate_is_forgotten_with_its_source(harness, hear, authority):
    source = await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    await publish(harness, certificate_header(authority, days_old=87, days_left=3))
    assert await hear(61) == FAILING
    assert (await harness.send("DELETE", f"{SOURCES}/{source['id']}")).status == 204
    assert await hear() == RECOVERED
    assert await counted(harness) == []


@pytest.mark.parametrize(("days_old", "days_left"), [(357, 8), (0.5, 0.5), (4, 2)])
async def test_a_certificate_with_time_left_is_no_problem(harness, hear, authority, days_old, days_left):
    await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    assert await publish(harness, certificate_header(authority, days_old=days_old, days_left=days_left)) == 202
    assert await counted(harness) == []


async def test_a_certificate_or_a_key_names_its_source_in_a_401(harness, hear, authority):
    source = await create_source(harness, auth=["bearer", "mtls"], certificate_subject=SUBJECT)
    key = await harness.credentials.key("ingest", source="billing")
    requests = [
        [certificate_header(authority, days_old=1, days_left=89), bearer("wrong")],
        [bearer(source["secret"])],
        [bearer(key.secret)],
        [certificate_header(authority, days_old=90, days_left=-1)],
    ]
    assert [await publish(harness, *headers) for headers in requests] == [401] * 4
    assert await counted(harness) == [("billing", "auth_failed", 4)]


async def test_strangers_add_at_most_one_row_for_each_source_of_a_team(harness):
    organization = await create_organization(harness, uids=("ada",))
    await create_source(harness, auth=["hmac"])
    await create_source(harness, "theirs", auth=["hmac"], tenant=organization.customers["ada"])
    for number in range(20):
        for name in ("billing", "theirs", f"unknown-{number}"):
            assert await publish(harness, signed_with="guess", name=name, event_type=f"type.{number}") == 401
    assert await counted(harness) == [("billing", "auth_failed", 20)]


async def test_failed_authentication_does_not_evict_other_problems(harness):
    record = "select record_producer_errors('acct_default', n::text, $1, '', 5) from generate_series(1, $2::integer) n"
    await harness.sql(record, "schema", 1)
    await harness.sql(record, "auth_failed", 150)
    causes = [cause for _, cause, _ in await counted(harness)]
    assert (len(causes), causes.count("schema")) == (100, 1)


async def test_a_silent_application_is_reported_until_it_publishes(harness, team, hear):
    source = await create_source(harness, auth=["bearer"], expect_every_seconds=3600)
    other = await create_source(harness, "shipping", auth=["bearer"])
    assert await hear(50) == []
    await publish(harness, bearer(source["secret"]))
    assert await hear(50) == []
    await publish(harness, bearer(other["secret"]))
    assert await hear(11) == SILENT
    assert "billing" in team.notice["text"]
    await publish(harness, bearer(source["secret"]))
    assert await hear() == RESUMED


async def test_a_silence_counts_from_when_the_interval_was_set(harness, hear):
    source = await create_source(harness, auth=["bearer"])
    await hear(100 * DAY)
    await patch(harness, source, expect_every_seconds=3600)
    assert await hear(50) == []
    await patch(harness, source, event_types=["invoice.*"])
    assert await hear(11) == SILENT


async def test_the_first_event_after_the_interval_was_set_counts(harness, hear):
    source = await create_source(harness, auth=["bearer"])
    await publish(harness, bearer(source["secret"]))
    await harness.sql("update sources set expect_every_seconds = 3600 where name = 'billing'")  # As on another gateway.
    await harness.sql("update versions set credentials = credentials + 1")
    assert await hear(50) == []
    await publish(harness, bearer(source["secret"]))
    assert await hear(50) == []


async def test_a_busy_namesake_in_another_tenant_causes_no_silence(harness, hear):
    source = await create_source(harness, auth=["bearer"], expect_every_seconds=3600)
    await hear(50)
    await publish(harness, bearer(source["secret"]))
    await pass_minutes(harness, 5)
    await harness.sql(
        "insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at,"
        " content_type, payload, payload_sha256, hops, checked_us, assigned_us)"
        " select day, (left(first_id_at(now())::text, 24) || lpad(n::text, 12, '0'))::uuid, partition, -n,"
        " 'acct_other', source, n, type, now(), content_type, payload, payload_sha256, 0, 0, 0"
        " from journal, generate_series(1, 6000) n where source = 'billing'"
    )
    assert await hear(10) == []


@pytest.mark.parametrize("has_namesake", [False, True])
async def test_events_for_customers_count_but_a_namesakes_own_do_not(harness, has_namesake):
    await create_organization(harness, uids=("ada", "bob"))
    source = await create_source(harness, auth=["bearer"], expect_every_seconds=3600)
    namesake = await create_source(harness, auth=["bearer"], tenant="ada" if has_namesake else "bob")

    async def silent_sources():
        problems = (await harness.get("/v1/signals")).json()["problems"]
        return [each["subject_id"] for each in problems if each["kind"] == "source_silent"]

    await pass_minutes(harness, 61)
    assert await publish(harness, bearer(namesake["secret"])) == 202
    await pass_minutes(harness, 0)
    assert await silent_sources() == [source["id"]]
    assert await publish(harness, bearer(source["secret"]), ("relay-tenant", "ada")) == 202
    await pass_minutes(harness, 0)
    assert await harness.count("sources where expect_every_seconds is not null and last_event is not null") == 1
