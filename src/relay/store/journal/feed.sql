-- Read one tenant's new events with their payloads, for `relay listen`.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: feed_head
-- parameters: tenant
-- index: tenants_pkey
-- Return the last position in the tenant's journal partition.
select h.partition, h.next_number - 1 as number
from tenants t join journal_heads h on h.partition = t.partition where t.id = $1;

-- name: feed_heads
-- parameters:
-- index:
select h.partition, h.next_number - 1 as number from journal_heads h;

-- name: feed_next
-- parameters: partition, after number
-- index: journal_partition_number_day_key
-- Return the first stored position after the given one. It can be in a later partition.
select j.partition, j.number from journal j where (j.partition, j.number) > ($1::smallint, $2::bigint)
order by j.partition, j.number limit 1;

-- name: feed_entries
-- parameters: tenant, with_customers, partition, after_number, last_number
-- index: journal_partition_number_day_key
-- Return the tenant's events between two positions of a partition, with their sizes but without payloads.
-- With `with_customers`, a null tenant stands for all.
-- The row comparison starts the scan, and the limit ends it. Pruning and restores leave gaps in the positions.
select j.number, j.tenant, j.receipt_id, j.type, j.source, j.payload_bytes
from (
    select j0.partition, j0.number, j0.tenant, j0.receipt_id, j0.type, j0.source,
           octet_length(j0.payload) as payload_bytes
    from journal j0 where (j0.partition, j0.number) > ($partition::smallint, $after_number::bigint)
    order by j0.partition, j0.number limit $last_number::bigint - $after_number::bigint
) j
where j.partition = $partition and j.number <= $last_number
  and (j.tenant = $tenant
       or $with_customers::boolean
          and (select t.removed_at is null and ($tenant is null or t.parent = $tenant) from tenants t where t.id = j.tenant))
order by j.number;

-- name: feed_events
-- parameters: tenant, receipts uuid[]
-- index: receipts_pkey or receipts_page, journal_pkey
-- Void and erased events are omitted.
select j.receipt_id, j.event_id, j.type, j.source, j.received_at, j.partition, j.number, j.content_type, j.payload,
       j.forwarded, j.hops, j.schema
from unnest($2::uuid[]) as w (id)
cross join lateral (
    select r0.journal_day from receipts r0 where r0.id = w.id and r0.tenant = $1 and r0.void_at is null offset 0
) r
cross join lateral (
    select * from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id and j0.erased_at is null offset 0
) j
order by j.number;
