-- Lists of receipts and deliveries, newest first.
--
-- Each walk_* statement scans up to `window` index entries from `before` (exclusive) down to `from` (inclusive) and
-- returns one row. `found` holds the first `wanted` matching receipts. `floor` is the cursor for the next scan, or null
-- at the end. Row comparisons and ordering by the full key force the planner to use the intended index.

-- name: walk_receipts
-- parameters: tenant, before id, from id, window, wanted, open boolean, exact type, type wildcard
-- index: receipts_page
with seen as materialized (
    select r.id, r.type, r.outcome is null as open, r.void_at from receipts r
    where (r.tenant, r.id) < ($1, $2::uuid) and (r.tenant, r.id) >= ($1, $3::uuid)
    order by r.tenant desc, r.id desc limit $4
)
select (select s.id from seen s order by s.id desc offset $4::bigint - 1 limit 1) as floor,
       array(select s.id from seen s
             where s.void_at is null and ($6::boolean is null or s.open = $6) and ($7::text is null or s.type = $7)
               and ($8::text is null or s.type like $8)
             order by s.id desc limit $5) as found;

-- name: walk_receipts_of_type
-- parameters: tenant, before id, from id, window, wanted, open boolean, exact type
-- index: receipts_type
-- The index orders receipts only by time slot, so each slot's receipts are sorted as they are read.
with seen as materialized (
    select r.id, r.tenant, r.type, r.outcome is null as open, r.void_at from receipts r
    where type_key(r.tenant, r.type) = type_key($1, $7)
      and time_slot(r.id) between time_slot($3) and time_slot($2)
      and uuid_cmp(r.id, $2) < 0 and uuid_cmp(r.id, $3) >= 0  -- Operators would let the planner use the primary key.
    order by time_slot(r.id) desc, r.id desc limit $4
)
select (select s.id from seen s order by s.id desc offset $4::bigint - 1 limit 1) as floor,
       array(select s.id from seen s
             where s.tenant = $1 and s.type = $7 and s.void_at is null and ($6::boolean is null or s.open = $6)
             order by s.id desc limit $5) as found;

-- name: walk_receipts_of_event
-- parameters: tenant, before id, from id, window, wanted, open boolean, exact type, type wildcard, event_id,
--             receipt of that event id, endpoints uuid[], every endpoint boolean
-- index: receipts_event, receipts_pkey or receipts_page, deliveries_pkey
-- Relay-generated event ids are not in the index, because they contain their receipt id.
with named as materialized (
    select r.id, r.type, r.outcome is null as open, r.void_at from receipts r
    where r.tenant = $1 and r.event_id = $9::text and r.id < $2::uuid and r.id >= $3::uuid
      and r.event_id <> 'evt_' || replace(r.id::text, '-', '')
    order by r.id desc limit $4
), floor as materialized (
    select n.id from named n order by n.id desc offset $4::bigint - 1 limit 1
), seen as (
    select n.id, n.type, n.open, n.void_at from named n
    union all
    select r.id, r.type, r.outcome is null, r.void_at from receipts r
    where r.id = $10::uuid and r.tenant = $1 and event_id_of(r.id, r.event_id) = $9
      and r.id < $2::uuid and r.id >= coalesce((select f.id from floor f), $3::uuid)
      and event_id_of(r.id, null) = $9
)
select (select f.id from floor f) as floor,
       array(select s.id from seen s
             where s.void_at is null and ($6::boolean is null or s.open = $6) and ($7::text is null or s.type = $7)
               and ($8::text is null or s.type like $8)
               and ($12::boolean or exists (
                   select from deliveries d
                   where d.id between overlay(s.id::text placing '00000000' from 29)::uuid
                                  and overlay(s.id::text placing 'ffffffff' from 29)::uuid
                     and d.receipt_id = s.id and d.endpoint_id = any ($11::uuid[])))
             order by s.id desc limit $5) as found;

-- name: walk_receipts_of_consumer
-- parameters: tenant, before id, from id, window, wanted, open boolean, exact type, type wildcard, endpoints uuid[],
--             last delivery id
-- index: deliveries_to_pending, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, receipts_pkey
-- Scan deliveries. A delivery id differs from its receipt id only in the last eight hex digits, so a window that is
-- aligned to a receipt's first possible delivery id includes all of its deliveries.
with endpoint_queue as (
    select e.id as endpoint, s.status from unnest($9::uuid[]) as e (id)
    cross join unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
), floor as materialized (
    select overlay(d.id::text placing '00000000' from 29)::uuid as id from endpoint_queue l
    cross join lateral (
        select d.id from deliveries_to(l.endpoint, l.status) d where d.id between $3::uuid and $10::uuid
        order by d.endpoint_id desc, d.id desc limit $4
    ) d
    order by d.id desc offset $4::bigint - 1 limit 1
), seen as (
    select distinct d.receipt_id from endpoint_queue l
    cross join lateral (
        select d.receipt_id from deliveries_to(l.endpoint, l.status) d
        where d.id between coalesce((select f.id from floor f), $3::uuid) and $10::uuid
        order by d.endpoint_id, d.id offset 0
    ) d
)
select (select f.id from floor f) as floor,
       array(select r.id from seen s
             cross join lateral (select * from receipts r0 where r0.id = s.receipt_id offset 0) r
             where r.tenant = $1 and r.id < $2::uuid and r.id >= $3::uuid
               and ($6::boolean is null or (r.outcome is null) = $6) and ($7::text is null or r.type = $7)
               and ($8::text is null or r.type like $8)
             order by r.id desc limit $5) as found;

-- name: walk_open_receipts
-- parameters: tenant, before id, from id, window, wanted, type wildcard, last delivery id
-- index: deliveries_owed, deliveries_leased, receipts_unrouted_page or receipts_unrouted, receipts_pkey
-- Scan unfinished deliveries, skipping from one receipt to the next, and merge in leased deliveries, which
-- that index omits, and unrouted events.
with recursive step as (
    (select overlay(d.id::text placing '00000000' from 29)::uuid as id, 1 as steps from deliveries d
     where (d.tenant, d.id) <= ($1, $7::uuid) and (d.tenant, d.id) >= ($1, $3::uuid)
       and d.status in ('pending', 'in_flight', 'dead') and d.discarded_at is null and d.lease_token is null
     order by d.tenant desc, d.id desc limit 1)
    union all
    select n.id, s.steps + 1 from step s
    cross join lateral (
        select overlay(d.id::text placing '00000000' from 29)::uuid as id from deliveries d
        where (d.tenant, d.id) < ($1, s.id) and (d.tenant, d.id) >= ($1, $3::uuid)
          and d.status in ('pending', 'in_flight', 'dead') and d.discarded_at is null and d.lease_token is null
        order by d.tenant desc, d.id desc limit 1
    ) n
    where s.steps < $4
), open as materialized (
    select s.id from step s
    union
    select overlay(d.id::text placing '00000000' from 29)::uuid from leased_between($3, $7) d where d.tenant = $1
    order by id desc limit $4
), unrouted as materialized (
    select r.id, r.type from receipts r
    where (r.tenant, r.id) < ($1, $2::uuid) and (r.tenant, r.id) >= ($1, $3::uuid) and r.unrouted_at is not null
    order by r.tenant desc, r.id desc limit $4
), floor as materialized (
    select greatest((select o.id from open o order by o.id desc offset $4::bigint - 1 limit 1),
                    (select u.id from unrouted u order by u.id desc offset $4::bigint - 1 limit 1)) as id
), seen as (
    select r.id, r.type from open s
    cross join lateral (
        select * from receipts r0
        where r0.id between s.id and overlay(s.id::text placing 'ffffffff' from 29)::uuid offset 0
    ) r
    where r.tenant = $1 and r.expected > 0 and r.outcome is null
    union all
    select u.id, u.type from unrouted u
)
select f.id as floor,
       array(select s.id from seen s
             where s.id < $2::uuid and s.id >= coalesce(f.id, $3::uuid)
               and ($6::text is null or s.type like $6)
             order by s.id desc limit $5) as found
from floor f;

-- name: show_receipts
-- parameters: tenant, receipts uuid[]
-- index: receipts_pkey, journal_pkey
select r.id, r.rules_version, r.expected, r.acked, r.discarded, r.redriven, r.reason::text as reason,
       r.outcome::text as outcome, r.closed_at, r.unrouted_at, r.routed_at, j.event_id, j.type, j.schema, j.tenant, j.source,
       j.received_at, j.partition, j.number, j.content_type, j.payload_sha256,
       octet_length(j.payload) as payload_bytes, j.checked_us, j.assigned_us, j.committed_at, j.erased_at
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
cross join lateral (select * from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0) j
where r.tenant = $1 and r.void_at is null
order by r.id desc;

-- name: show_deliveries_of_receipts
-- parameters: tenant, receipts uuid[], max per receipt
-- index: deliveries_pkey
select d.* from unnest($2::uuid[]) as r (id)
cross join lateral (
    select s.* from shown_deliveries s
    where s.tenant = $1 and s.receipt_id = r.id
      and s.id between overlay(r.id::text placing '00000000' from 29)::uuid
                   and overlay(r.id::text placing 'ffffffff' from 29)::uuid
    order by s.id limit $3
) d
order by d.id;

-- name: list_endpoint_deliveries
-- parameters: tenant, endpoint, before id, limit, statuses text[]
-- index: deliveries_to_pending, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, deliveries_pkey, receipts_pkey
with chosen as materialized (
    select d.id from unnest($5::text[]::delivery_status[]) as s (status)
    cross join lateral (
        select d.id from deliveries_to($2::uuid, s.status) d where d.id < $3::uuid
        order by d.endpoint_id desc, d.id desc limit $4
    ) d
    order by d.id desc limit $4
)
select d.*, event_id_of(d.receipt_id, r.event_id) as event_id, r.type as event_type from shown_deliveries d
cross join lateral (select r0.event_id, r0.type from receipts r0 where r0.id = d.receipt_id offset 0) r
where d.tenant = $1 and d.id = any (array(select c.id from chosen c))
order by d.id desc;

-- name: endpoints_named
-- parameters: tenant, name, max
-- index: endpoints_every_name
-- Return the current endpoint with that name, then the most recently removed ones.
select e.id from endpoints e where e.tenant = $1 and e.name = $2
order by e.removed_at desc nulls first, e.id desc limit $3::bigint;
