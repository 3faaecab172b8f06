"""The statements that the forwarder and the commands run on `relay_outbox`.

A row is rejected if it has `rejected_at`, blocked if an earlier row of its tenant and ordering key is rejected, and
otherwise pending. `error` starts with Relay's status code, and `rejected_at` is the time of the latest rejection.
"""

# ruff: noqa: S608 - only constants are interpolated

from relay_client._outbox_rows import CHANNELS_SEPARATOR, SCHEMA_SEPARATOR

LOCK = "select pg_advisory_xact_lock(hashtext('relay_outbox'), 'relay_outbox'::regclass::oid::int)"

# A queue's statistics are unreliable. These settings and `offset 0` keep `_IS_BLOCKED` at one index lookup per row.
USE_INDEXES = "set local enable_seqscan = off; set local enable_bitmapscan = off; set local jit = off"

_IS_BLOCKED = """(ordering_key is not null and exists (
    select from (
        select id, tenant from relay_outbox
        where rejected_at is not null and ordering_key = outbox.ordering_key offset 0
    ) as rejected
    where rejected.tenant is not distinct from outbox.tenant and rejected.id < outbox.id))"""

# A change in Relay can fix an unknown tenant, a key without access, a size limit and a schema violation. An upgrade
# fixes the 400 of a row whose schema or channels were sent as a part of its type. A 409 is never retried,
# because Relay would accept the duplicate once its idempotency key expires. Waiting does not fix a reserved type.
_CAN_HEAL = f"""coalesce(
    error ~ '^(403|404|413|422) (?!reserved_type:)'
    or (error ~ '^400 ' and type ~ '{SCHEMA_SEPARATOR}|{CHANNELS_SEPARATOR}'), false)"""

# Waiting for half of the row's age gives exponential backoff without a counter.
_RETRY_DELAY = "least(greatest((rejected_at - created_at) / 2, interval '1 second'), interval '1 minute')"


def _select_batch(condition: str, order: str) -> str:
    return f"""
select id, type, payload, tenant, idempotency_key, ordering_key, subject
from (
    select *, sum(octet_length(payload)) over (order by {order}) - octet_length(payload) as bytes_before
    from (
        select * from relay_outbox as outbox
        where {condition} and coalesce(tenant, '') <> all (%(skipped_tenants)s::text[]) and not {_IS_BLOCKED}
        order by {order}
        limit %(rows)s
    ) as oldest
) as sized
where bytes_before < %(bytes)s
order by id"""


SELECT_PENDING = _select_batch(
    "rejected_at is null and coalesce(ordering_key, '') <> all (%(skipped_keys)s::text[])", "id"
)

SELECT_RETRIES = _select_batch(
    f"""rejected_at is not null and {_CAN_HEAL}
    and (rejected_at < %(started)s or (%(repeat)s and rejected_at + {_RETRY_DELAY} <= now()))""",
    "rejected_at, id",
)

SELECT_HEADS = """
select min(id) from relay_outbox where ordering_key = any (%(keys)s::text[]) and id <= %(last)s
group by tenant, ordering_key"""

# After a failover, the clock can be behind the forwarder's start, which would make the row due again at once.
REJECT = f"""
update relay_outbox set rejected_at = greatest(clock_timestamp(), %(started)s),
    error = (%(errors)s::text[])[array_position(%(ids)s::bigint[], id)]
where id = any (%(ids)s::bigint[])
returning id, {_RETRY_DELAY}"""

DELETE = "delete from relay_outbox where id = any (%(ids)s::bigint[]) returning id"

COUNT = f"""
select count(*) as total,
    count(*) filter (where rejected_at is null and {_IS_BLOCKED}) as blocked,
    count(rejected_at) as rejected,
    extract(epoch from now() - min(created_at))::bigint as oldest_seconds
from relay_outbox as outbox"""

LIST_REJECTED = f"""
select id, type, tenant, ordering_key, error, {_CAN_HEAL} as retrying
from relay_outbox where rejected_at is not null order by id limit %(rows)s"""

_IS_CHOSEN = """(%(ids)s::bigint[] is null or id = any (%(ids)s::bigint[]))
    and (%(tenant)s::text is null or tenant = %(tenant)s)"""

RETRY = f"""
update relay_outbox set rejected_at = null, error = null where rejected_at is not null and {_IS_CHOSEN} returning id"""

DISCARD = f"""
delete from relay_outbox as outbox
where {_IS_CHOSEN}
    and (%(subject)s::text is null or subject = %(subject)s)
    and (rejected_at is not null or (%(blocked)s and {_IS_BLOCKED}))
returning id"""
