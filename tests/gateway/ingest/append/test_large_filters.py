"""Filters on a payload with very many values give the right result or a refusal."""

from uuid import uuid4

from relay.domain.events.lazy_json import MAX_VALUES
from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import check_filter
from relay.domain.ids import EPOCH
from relay.store.journal.filtering import accepts
from tests.gateway.ingest.harness import POOL_OPTIONS, Harness, element

WIDE = b'{"wide":[%b0],"n":1}' % (b"0," * MAX_VALUES)


async def test_an_event_that_filters_cannot_examine_is_rejected_alone(database_pools, monkeypatch):
    monkeypatch.setattr("tests.gateway.ingest.harness.MAX_BATCH_BYTES", 2 * len(WIDE))
    monkeypatch.setattr("relay.domain.filters.payload.MAX_PASSES", 0)
    batch = [element(payload=WIDE), element(payload=b'{"n":2}')]
    async with (
        database_pools.borrow(**POOL_OPTIONS) as pool,
        Harness.start(database_pools.dsn, pool=pool, max_payload_bytes=len(WIDE)) as harness,
    ):
        await harness.subscribe()
        await harness.sql("""update endpoints set filter = '{"data": {"n": 2}}'""")
        await harness.post_batch(batch)
        assert (await harness.count("journal"), await harness.count("deliveries")) == (2, 1)

        monkeypatch.setattr("relay.store.journal.filtering.max_json_values", lambda: 1_000)
        assert b'"unstorable"' in (await harness.post_batch(batch)).body
        assert (await harness.count("journal"), await harness.count("deliveries")) == (3, 2)
        reply = await harness.request(body=b"[%b]" % b",".join(batch), path="/v1/events/batch")
        assert (reply.code, await harness.count("journal")) == ("unstorable", 3)


async def test_a_stored_event_that_filters_cannot_examine_is_not_skipped(monkeypatch):
    monkeypatch.setattr("relay.domain.filters.payload.MAX_PASSES", 0)
    rule = Rule(uuid4(), "orders", "acct_default", ("*",), check_filter({"data": {"n": 2}}))
    assert not await accepts(rule, FilterInput("", "", "", EPOCH, WIDE))

    monkeypatch.setattr("relay.store.journal.filtering.max_json_values", lambda: 1_000)
    assert await accepts(rule, FilterInput("", "", "", EPOCH, WIDE))
