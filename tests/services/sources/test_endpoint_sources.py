"""An endpoint with a source gets only that source's events, and only an admin directs a vendor's signature."""

import json

import pytest

from relay.domain.endpoints.implied_links import SECRET_SOURCE
from relay.operations.doctor.sources import diagnose_secret_copies
from relay.store.erasure.customers import CustomerDeletions, DeletionSteps
from relay.store.upgrade.links import link_endpoints
from tests.gateway.api.harness import ENDPOINTS, JSON, URL
from tests.services.customers.access import use_own_key
from tests.services.endpoints.editing import change, destination, sign_in
from tests.services.failures.disabling import act
from tests.services.resending.recoveries import SKIPPING, recover
from tests.services.resending.replays import pending, replay
from tests.services.sources.links import OTHER_URL, SECRET, link, post, store_unchecked
from tests.services.sources.management import SOURCES, authenticate, create_source, error_summary, patch
from tests.services.sources.vendor_sources import rotate
from tests.support.asgi import call
from tests.support.backfills import run_backfill
from tests.support.consistency import assert_consistent_through
from tests.support.failing import gone
from tests.support.pull import Consumer

UNLINKED = """source = null, sign_as_vendor = false, metadata = '{"relay.secret_from": "code"}'"""
GENERATED = {"filter": {"metadata": {"source": "code"}}, "metadata": {SECRET_SOURCE: "code"}, "signature": "github"}


@pytest.fixture
async def sources(harness):
    await authenticate(harness)
    return [await create_source(harness, name, provider="token") for name in ("live", "test")]


@pytest.fixture
async def code(harness):
    await authenticate(harness)
    return await create_source(harness, "code", provider="github", secret=SECRET, forward_to=URL)


@pytest.mark.parametrize(
    "edit",
    [
        {"filter": None},
        {"filter": {"$or": [{"metadata": {"source": "test"}}, {"type": "token.paid"}]}},
        {"filter": {"$and": [{"type": "token.paid"}]}},
        {"event_types": ["*", "relay.*"], "metadata": {"team": "a"}},
    ],
)
async def test_no_edit_widens_the_source(harness, sources, edit):
    await harness.sql("update tenants set operational_events = true")
    endpoint = await harness.create(source="live")
    await change(harness, endpoint, **edit)
    assert edit.items() <= (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json().items()
    own, _ = [await post(harness, each) for each in sources]
    await harness.post_event("token.paid")
    await harness.post_batch(2, "token.paid")
    assert list(await pending(harness, endpoint)) == [own]


async def test_replay_and_redrive_keep_to_the_source(harness, sources):
    own, other = [await post(harness, each) for each in sources]
    await harness.sql("update sources set awaits_handler = false")  # A first handler would get the event unasked.
    endpoint = await harness.create(source="live")
    await harness.post_event()
    for dry_run in (True, False):
        assert (await harness.send("POST", "/v1/dead-letters/redrive", {"dry_run": dry_run})).json()["count"] == 0
        assert await replay(harness, endpoint, dry_run=dry_run) == 1
    reply = await harness.send("POST", f"/v1/receipts/{other}/redrive", {"consumer": endpoint["name"]})
    assert (reply.code, list(await pending(harness, endpoint))) == ("not_redrivable", [own])
    assert [each["reason"] for each in await harness.pages("/v1/dead-letters")] == ["no_route"]


async def test_applications_unrouted_event_is_redriven_to_its_endpoint(harness, sources):
    secret = (await create_source(harness, "app", auth=["bearer"]))["secret"]
    headers = [JSON, ("authorization", f"Bearer {secret}")]
    own = (await call(harness.app, "POST", "/v1/events", headers=headers, body=b'{"type":"a.b"}')).json()
    await harness.post_event("a.b")
    endpoint = await harness.create(source="app", event_types=["a.*"])
    assert (await harness.send("POST", "/v1/dead-letters/redrive", {})).json()["count"] == 1
    assert list(await pending(harness, endpoint)) == [own["receipt_id"]]


async def test_earlier_delivery_is_neither_pulled_nor_resent_and_blocks_nothing(harness, sources):
    consumer = await Consumer.create(harness, ordering="endpoint", event_types=["token.*"])
    endpoint = {"id": consumer.id}
    other, own = [await post(harness, each) for each in reversed(sources)]
    delivery = (await pending(harness, endpoint))[other]
    await change(harness, endpoint, source="live")
    assert [each["receipt_id"] for _ in range(2) for each in await consumer.receive()] == [own]
    assert (await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")).code == "not_redrivable"
    name = (await harness.pages(ENDPOINTS))[0]["name"]
    for selection in ({}, {"consumer": name}, {"reason": "source_changed"}, {"receipt_id": other}):
        for action, dry_run, count in (("redrive", True, 0), ("redrive", False, 0), ("discard", True, 1)):
            reply = await harness.send("POST", f"/v1/dead-letters/{action}", {"dry_run": dry_run, **selection})
            assert reply.json()["count"] == count, (selection, action)
    for query in ("", f"&consumer={name}", f"&receipt_id={other}", "&tenant=*"):
        for reason, count in (("source_changed", 1), ("endpoint_removed", 0)):
            listed = await harness.pages(f"/v1/dead-letters?reason={reason}{query}")
            assert [each["reason"] for each in listed] == [reason] * count
    assert (await harness.get(f"/v1/receipts/{other}")).json()["diagnosis"]["code"] == "source_changed"
    assert [each["reason"] for each in await harness.pages("/v1/dead-letters/groups")] == ["source_changed"]
    inflow = (await harness.get("/v1/signals")).json()["dead_letter_inflow"]["data"]
    assert {row["consumer"]: row["reasons"] for row in inflow}[name] == {"source_changed": 1}
    assert await harness.count("deliveries where dead_reason = 'endpoint_removed'") == 1
    assert await replay(harness, endpoint, "failed") == 0
    ((cause,),) = await harness.sql("select delivery_failure(id) ->> 'error' from deliveries where status = 'dead'")
    assert cause == "source_changed"  # Notices read this.
    await change(harness, endpoint, source=None)
    assert await replay(harness, endpoint, "failed") == 1
    await assert_consistent_through(harness.database)


async def test_link_survives_a_new_prefix_and_a_new_source(harness, sources):
    endpoint = await harness.create(source="live", event_types=["token.paid"])
    assert "eu.*" in (await patch(harness, sources[0], type_prefix="eu"))["warnings"][0]
    first = await post(harness, sources[0])
    await harness.send("DELETE", f"{SOURCES}/{sources[0]['id']}")
    second = await post(harness, await create_source(harness, "live", provider="token", type_prefix="eu"))
    assert set(await pending(harness, endpoint)) == {first, second}


async def test_invalid_links_name_their_field(harness, sources):
    await create_source(harness, "app", auth=["hmac"])
    for fields, field in (
        ({"source": "missing"}, "/source"),
        ({"sign_as_vendor": True}, "/sign_as_vendor"),
        ({"source": "app", "sign_as_vendor": True}, "/sign_as_vendor"),
        ({"source": "live", "sign_as_vendor": True, "transport": "pull", "url": None}, "/sign_as_vendor"),
    ):
        assert error_summary(await harness.send("POST", ENDPOINTS, {"url": URL, **fields})) == (422, "invalid", [field])


async def test_forward_to_never_adds_a_second_handler(harness, code):
    change = {"forward_to": OTHER_URL, "expect_every_seconds": 3600}
    refused = await harness.send("PATCH", f"{SOURCES}/{code['id']}", change)
    assert error_summary(refused) == (422, "invalid", ["/forward_to"])

    repeated = await patch(harness, code, forward_to=URL)
    assert (repeated["endpoint"]["id"], repeated["expect_every_seconds"]) == (code["endpoint"]["id"], None)
    assert await harness.count("endpoints") == 1


async def test_forward_to_reuses_either_of_two_handlers(harness, code):
    await harness.create()
    await harness.create(url=OTHER_URL, source="code", name="code-2")
    for url in (URL, OTHER_URL, OTHER_URL):
        changed = await patch(harness, code, forward_to=url)
        assert (await link(harness, changed["endpoint"]))[:2] == ("code", True)
    expected = [code["endpoint"]["id"], changed["endpoint"]["id"]]
    assert [each["id"] for each in (await harness.pages(SOURCES))[0]["endpoints"]] == expected
    assert [each["name"] for each in await harness.pages(f"{ENDPOINTS}?source=code")] == ["code-2", "code"]
    for query in ("", "&tenant=*"):
        assert [each["id"] for each in await harness.pages(f"{ENDPOINTS}?source=code{query}", 1)] == expected[::-1]


async def test_copy_of_the_secret_is_not_returned_and_moves_with_the_source(harness, code):
    endpoint = await harness.create(source="code", sign_as_vendor=True, signature="github")
    assert endpoint["secret"] == "***"
    await create_source(harness, "other", provider="github", secret="two")
    await change(harness, endpoint, source="other")
    assert await link(harness, endpoint) == ("other", True, "two")
    assert (await destination(harness, endpoint)).previous_secret is None


@pytest.mark.parametrize("edit", [{"source": None}, {"sign_as_vendor": False}])
async def test_endpoint_loses_the_secret_with_the_link(harness, code, edit):
    assert (await change(harness, code["endpoint"], **edit)).json()["warnings"]
    found = await destination(harness, code["endpoint"])
    assert (found.secret.expose() == SECRET, found.previous_secret) == (False, None)


async def test_own_secret_ends_the_vendors_signature(harness, code):
    own = (await harness.send("POST", f"{ENDPOINTS}/{code['endpoint']['id']}/rotate-secret", {})).json()
    assert own["warnings"]
    await rotate(harness, code, secret="next")
    assert await link(harness, code["endpoint"]) == ("code", False, own["secret"])


async def test_only_the_secret_implies_a_source(harness, code):
    by_secret = await harness.create(signature="github", secret=SECRET)
    named = await harness.create(name="later", signature="github", filter={"metadata": {"source": "later"}})
    await change(harness, named, metadata={SECRET_SOURCE: "later"})
    await change(harness, by_secret, metadata={SECRET_SOURCE: "code"})
    await create_source(harness, "later", provider="github", secret="next")
    assert await link(harness, by_secret) == ("code", False, SECRET)
    assert await link(harness, named) == (None, False, named["secret"])


@pytest.mark.parametrize("fields", [{}, {"secret": SECRET}, {"filter": None}])
async def test_new_endpoint_that_asks_for_a_secret_in_its_metadata_needs_a_source(harness, code, fields):
    body = {"url": URL, **GENERATED, **fields}
    assert error_summary(await harness.send("POST", ENDPOINTS, body)) == (422, "invalid", ["/metadata"])
    handler = await harness.create(**body, source="code", sign_as_vendor=True)
    await change(harness, handler, metadata=GENERATED["metadata"] | {"team": "a"})
    await rotate(harness, code, secret="next")
    assert await link(harness, handler) == ("code", True, "next")


@pytest.mark.parametrize("become", [sign_in, use_own_key])
@pytest.mark.parametrize("power", [{"source": "code", "sign_as_vendor": True}, {"source": None, "secret": SECRET}])
async def test_customer_cannot_direct_the_vendors_signature(harness, organization, become, power):
    settings = {"restrict_customer_keys": True, "portal": {"transformations": True}}
    assert (await harness.send("PATCH", f"/v1/tenants/{organization.id}", settings)).status == 200
    organization.act_in("ada")
    await create_source(harness, "code", provider="github", secret=SECRET)
    await create_source(harness, "open", provider="token")
    handler, plain = await harness.create(signature="github", **power), await harness.create(source="code")
    await become(harness, organization)
    path = f"{ENDPOINTS}/{handler['id']}"
    for method, target, body in (
        ("POST", ENDPOINTS, {"url": OTHER_URL, "source": "code", "sign_as_vendor": True}),
        ("PATCH", f"{ENDPOINTS}/{plain['id']}", {"sign_as_vendor": True}),
        ("PATCH", path, {"url": OTHER_URL}),
        ("PATCH", path, {"source": "open"}),
        ("PATCH", path, {"headers": {"X-Shopify-Topic": "orders/paid"}}),
        ("PATCH", path, {"method": "PUT"}),
        ("PATCH", path, {"transformation": {"code": "function handler(webhook) { return webhook }"}}),
        ("POST", f"{path}/test", {"type": "invoice.paid"}),
        ("POST", f"{path}/rotate-secret", {}),
        ("GET", f"{path}/secret", None),
    ):
        assert (await harness.send(method, target, body)).code == "scope_missing", (target, body)
    assert (await change(harness, handler, url=URL, event_types=["github.push"])).status == 200


def link_copy(source):
    """Return the condition that once repeated an endpoint's source in its stored filter."""
    return {"metadata": {"source": {"$eq": source}}}


@pytest.mark.parametrize(
    ("stored", "own"),
    [
        ({"$and": [link_copy("code")]}, None),
        ({"id": "1", "$and": [link_copy("code")]}, {"id": "1"}),
        ({"$and": [link_copy("code"), {"id": "1"}]}, {"$and": [{"id": "1"}]}),
        ({"$and": [link_copy("other")]}, {"$and": [link_copy("other")]}),
        (GENERATED["filter"], GENERATED["filter"]),
    ],
)
async def test_upgrade_deletes_the_copy_of_the_source_from_filters(harness, code, stored, own):
    await harness.sql("update endpoints set filter = $1::text::jsonb, when_disabled = 'skip'", json.dumps(stored))
    await harness.sql(
        "insert into skipped_subscriptions (endpoint_id, tenant, from_version, event_types, filter, channels, source)"
        " select id, tenant, 0, event_types, filter, channels, source from endpoints"
    )

    await run_backfill(harness, "delete_link_copies")

    (shown,) = await harness.pages(ENDPOINTS)
    assert (shown["source"], shown["filter"]) == ("code", own)
    ((skipped, until),) = await harness.sql(
        "select coalesce(filter::text, 'null'), until_version from skipped_subscriptions"
    )
    assert (json.loads(skipped), until) == (own, None)


@pytest.mark.parametrize(
    ("stored", "own"),
    [
        ({SECRET_SOURCE: "code", "relay.added": "secret_from", "team": "a"}, {"team": "a"}),
        ({SECRET_SOURCE: "code"}, {SECRET_SOURCE: "code"}),
    ],
)
async def test_upgrade_deletes_only_the_metadata_that_relay_added(harness, code, stored, own):
    await harness.sql("update endpoints set metadata = $1::text::jsonb", json.dumps(stored))
    await run_backfill(harness, "delete_link_copies")
    (shown,) = await harness.pages(ENDPOINTS)
    assert (shown["metadata"], shown["sign_as_vendor"]) == (own, True)


async def test_upgrade_links_and_names_a_widened_handler(harness, code):
    await store_unchecked(harness, UNLINKED)
    warnings = []
    for _ in range(2):
        await link_endpoints(harness.database, harness.api.state.deps.credentials.vault, warnings.append)
    assert [code["endpoint"]["id"] in each for each in warnings] == [True]
    assert await link(harness, code["endpoint"]) == ("code", True, SECRET)


async def test_upgrade_limits_a_shared_secret_to_its_sources_and_doctor_names_a_leak(harness, sources):
    shared = [await create_source(harness, name, provider="github", secret=SECRET) for name in "ab"]
    endpoint, unrelated = await harness.create(signature="github", secret=SECRET), await harness.create()
    await store_unchecked(harness, "filter = null, wildcard_sources = '{a,b}'")
    vault, warnings = harness.api.state.deps.credentials.vault, []
    assert len(await diagnose_secret_copies(harness.database, vault)) == 1
    await link_endpoints(harness.database, vault, warnings.append)
    assert [endpoint["id"] in each for each in warnings] == [True]
    assert await harness.count("endpoints where not is_link_checked") == 0
    assert await diagnose_secret_copies(harness.database, vault) == ()
    own = {await post(harness, each, github_secret=SECRET) for each in shared}
    await harness.post_event()
    assert (set(await pending(harness, endpoint)), len(await pending(harness, unrelated))) == (own, 3)


@pytest.mark.parametrize(("secret", "is_same"), [(SECRET, True), ("another-accounts-secret", False)])
@pytest.mark.parametrize("is_set_later", [False, True])
async def test_new_source_signs_earlier_events_only_with_the_same_secret(harness, secret, is_same, is_set_later):
    await authenticate(harness)
    old = await create_source(harness, "code", provider="gitlab", secret=SECRET, forward_to=URL)
    receipt = await post(harness, old, ("x-gitlab-token", SECRET))
    await harness.send("DELETE", f"{SOURCES}/{old['id']}")
    new = await create_source(harness, "code", provider="gitlab", **({} if is_set_later else {"secret": secret}))
    if is_set_later:
        new |= (await harness.send("POST", f"{SOURCES}/{new['id']}/rotate", {"secret": secret})).json()
    assert (new["warnings"] == []) is is_same
    await post(harness, new, ("x-gitlab-token", secret))
    assert ((await destination(harness, old["endpoint"])).vendor.cutoff is None) is is_same
    delivery = (await pending(harness, old["endpoint"]))[receipt]
    assert ((await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")).status < 300) is is_same
    for signs, expected in ((True, 1 + is_same), (False, 2)):
        assert await replay(harness, await harness.create(source="code", sign_as_vendor=signs)) == expected


@pytest.mark.parametrize(
    ("fields", "dead"), [({"filter": {"metadata": {"source": "live"}}}, 0), ({"filter": {"id": "1"}}, 1)]
)
async def test_only_a_filter_that_names_the_source_closes_an_api_event(harness, sources, fields, dead):
    await harness.create(source="live", event_types=["token.sent"], **fields)
    await harness.post_event("token.sent")
    await post(harness, sources[0])  # A vendor's unwanted event always closes.
    assert len(await harness.pages("/v1/dead-letters")) == dead
    assert await harness.count("receipts where outcome = 'no_subscribers'") == 2 - dead


@pytest.mark.parametrize("before", ["live", None])
async def test_recovery_keeps_to_the_source(harness, sources, before):
    endpoint = await harness.create(source=before, event_types=["token.*"], **SKIPPING)
    await post(harness, sources[0])
    await gone(harness)
    own, other = [await post(harness, each) for each in sources]
    await change(harness, endpoint, source="live")
    await act(harness, endpoint, "resume")
    await recover(harness)
    assert (await pending(harness, endpoint)).keys() & {own, other} == {own}


async def skip_then_unlink(harness, sources):
    """Return an endpoint that lost its source after an outage, the source's event that it skipped, and another's."""
    endpoint = await harness.create(source="live", event_types=["token.*"], **SKIPPING)
    await post(harness, sources[0])
    await gone(harness)
    own, other = [await post(harness, each) for each in sources]
    await change(harness, endpoint, source=None)
    await act(harness, endpoint, "resume")
    return endpoint, own, other


async def test_skipped_events_are_those_of_the_source_at_the_time(harness, sources):
    endpoint, own, other = await skip_then_unlink(harness, sources)
    codes = [(await harness.get(f"/v1/receipts/{each}")).json()["diagnosis"]["code"] for each in (own, other)]
    assert [code == "endpoint_disabled" for code in codes] == [True, False]
    await recover(harness)
    assert (await pending(harness, endpoint)).keys() & {own, other} == {own}


async def test_upgrade_gives_skipped_subscriptions_their_source(harness, sources):
    await harness.create(source="test", event_types=["token.*"])
    filters = [{"$and": [link_copy("live")]}, None, {"metadata": {"source": "test"}}]
    for version, stored in enumerate(filters):
        await harness.sql(
            "insert into skipped_subscriptions (endpoint_id, tenant, from_version, until_version, event_types, filter,"
            " channels) select id, tenant, $1, nullif($1::bigint + 1, 3), event_types, $2::text::jsonb, channels"
            " from endpoints",
            version,
            stored and json.dumps(stored),
        )
    await run_backfill(harness, "copy_skipped_sources")
    rows = await harness.sql("select source from skipped_subscriptions order by from_version")
    assert [row["source"] for row in rows] == ["live", None, "test"]


async def test_one_name_in_two_tenants_and_the_deletion_of_one(harness, organization):
    created = {}
    for customer in organization.customers:
        organization.act_in(customer)
        created[customer] = await create_source(harness, "code", provider="gitlab", secret=customer * 9, forward_to=URL)
    for customer, source in created.items():
        organization.act_in(customer)
        own = await post(harness, source, ("x-gitlab-token", customer * 9))
        assert list(await pending(harness, source["endpoint"])) == [own]
        vendor = (await destination(harness, source["endpoint"])).vendor
        assert (vendor.secret.expose(), vendor.cutoff) == (customer * 9, None)
        await CustomerDeletions(harness.database).start(source["tenant"])
        while await DeletionSteps(harness.database, settle_seconds=0).take_step():
            pass
    assert [await harness.count(each) for each in ("endpoints", "sources where provider is not null")] == [0, 0]


async def test_source_that_was_created_again_without_comparing_secrets_keeps_its_events(harness):
    await authenticate(harness)
    source = await create_source(harness, "code", provider="gitlab", secret=SECRET, forward_to=URL)
    handler = source["endpoint"]
    await post(harness, source, ("x-gitlab-token", SECRET))
    for secret, is_older in ((SECRET, True), (SECRET, False), ("another-accounts-secret", False)):
        await harness.send("DELETE", f"{SOURCES}/{source['id']}")
        source = await create_source(harness, "code", provider="gitlab", secret=secret)
        if is_older:
            await harness.sql("update sources set created_since_0_5 = false, is_continued = false")
            await harness.sql("update sources set secret_id = null where removed_at is not null")  # As retention does.
        vendor = (await destination(harness, handler)).vendor
        assert (vendor.cutoff is None, vendor.provider_since) == (secret == SECRET, None)
        assert await replay(harness, await harness.create(source="code", sign_as_vendor=True)) == (secret == SECRET)


@pytest.mark.parametrize("is_migrated", [True, False])
async def test_metadata_does_not_decide_who_gets_the_vendors_query(harness, code, is_migrated):
    handler = code["endpoint"]
    if is_migrated:
        await store_unchecked(harness, UNLINKED)
        await link_endpoints(harness.database, harness.api.state.deps.credentials.vault, lambda _: None)
    for metadata in ({}, GENERATED["metadata"]):
        assert (await change(harness, handler, metadata=metadata)).json()["sign_as_vendor"]
        assert (await destination(harness, handler)).gets_vendor_query is not is_migrated
    for signs in (False, True):
        await change(harness, handler, sign_as_vendor=signs)
    assert (await destination(harness, handler)).gets_vendor_query


@pytest.mark.parametrize(("days", "is_restored"), [(29, True), (31, False)])
async def test_deleted_sources_secret_restores_its_events_for_a_month(harness, days, is_restored):
    await authenticate(harness)
    old = await create_source(harness, "code", provider="gitlab", secret=SECRET, forward_to=URL)
    await post(harness, old, ("x-gitlab-token", SECRET))
    await harness.send("DELETE", f"{SOURCES}/{old['id']}")
    new = await create_source(harness, "code", provider="gitlab", secret="next")
    await harness.sql("update sources set created_at = created_at - $1 * interval '1 day'", days)
    await harness.database.execute("detach_source_secrets", 10, 0.0)
    await rotate(harness, new, secret=SECRET)
    await patch(harness, new, secret="next")
    assert await replay(harness, await harness.create(source="code", sign_as_vendor=True)) == is_restored
    await harness.database.execute("detach_source_secrets", 10, 0.0)
    assert await harness.count("sources where removed_at is not null and secret_id is not null") == 0


async def test_unlinked_endpoint_shares_a_vendors_secret_only_on_request(harness, code):
    endpoint = code["endpoint"]
    await harness.post_event("deploy.done")
    for edit in ({"signature": "relay"}, {"source": None, "sign_as_vendor": False}):
        assert (await change(harness, endpoint, **edit)).status == 200
    assert SECRET not in await link(harness, endpoint)
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/rotate-secret", {"secret": SECRET})
    assert (await link(harness, endpoint), await replay(harness, endpoint)) == ((None, False, SECRET), 1)
