"""Set up and inspect the events of a `latest_only` endpoint."""

from importlib.resources import files

from tests.support.failing import exhaust

VOID = """
    select v.result from receipts r,
        void_events(array[r.id], pg_current_wal_lsn(),
                    ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint, 1, '{}', null) v
    where r.event_id = $1
"""
PROVISIONAL = """
    update deliveries set order_no = order_no - (1::bigint << 62)
    where receipt_id in (select id from receipts where event_id = any ($1))
"""
AS_IN_0_5_0 = """
    update deliveries d
    set order_no = case when d.order_key is not null then d.order_no end,
        series = case when d.order_key is not null
                      then hashtextextended(ordering_key_of(j.forwarded), hashtextextended(j.type, 0)) end
    from journal j where j.receipt_id = d.receipt_id
"""


def names(kind, count):
    return [f"{kind}{number}" for number in range(count)]


async def die(latest, name):
    await exhaust(latest.harness, (await latest.claim())[name])
    await latest.sequence()


async def post_dead(latest, name):
    await latest.post(name)
    await die(latest, name)


async def upgrade(harness):
    await harness.sql(AS_IN_0_5_0)
    await harness.sql("delete from series_marks")
    (backfill,) = (each for each in (files("relay.store") / "migrations").iterdir() if "set_series" in each.name)
    cursor = None
    while cursor := (await harness.sql(backfill.read_text(), cursor))[0][0]:
        pass
