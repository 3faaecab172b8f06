-- Lists of receipts and deliveries, newest first.
--
-- Each walk_* statement scans up to `window` index entries from `before_id` (exclusive) down to `from_id` (inclusive)
-- and returns one row. `found` holds the first `limit` matching receipts. `floor` is the cursor for the next scan, or
-- null at the end. Row comparisons and ordering by the full key force the planner to use the intended index.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, range match, late bound, index match, index order, skip scan, hashed key.

-- name: walk_receipts
-- parameters: tenant, before_id, from_id, window, limit, open, exact_type, type_like
-- index: receipts_page
-- Return a page of a tenant's receipts, filtered by event type and by whether they are open.
with newest as (
    select r.id, r.type, r.outcome is null as open, r.void_at from receipts r
    where (r.tenant, r.id) < ($tenant, $before_id::uuid) and r.tenant >= $tenant
    order by r.tenant desc, r.id desc limit $window
), seen as materialized (
    select * from newest n where n.id >= $from_id::uuid
)
select (select s.id from seen s order by s.id desc offset $window::bigint - 1 limit 1) as floor,
       array(select s.id from seen s
             where s.void_at is null and ($open::boolean is null or s.open = $open)
               and ($exact_type::text is null or s.type = $exact_type)
               and ($type_like::text is null or s.type like $type_like)
             order by s.id desc limit $limit) as found;

-- name: walk_receipts_of_type
-- parameters: tenant, before_id, from_id, window, limit, open, exact_type
-- index: receipts_type
-- Return a page of a tenant's receipts of one event type.
-- The index orders receipts only by time slot, so each slot's receipts are sorted as they are read.
with seen as materialized (
    select r.id, r.tenant, r.type, r.outcome is null as open, r.void_at from receipts r
    where type_key(r.tenant, r.type) = type_key($tenant, $exact_type)
      and time_slot(r.id) between time_slot($from_id) and time_slot($before_id)
      -- Operators would let the planner use the primary key.
      and uuid_cmp(r.id, $before_id) < 0 and uuid_cmp(r.id, $from_id) >= 0
    order by time_slot(r.id) desc, r.id desc limit $window
)
select (select s.id from seen s order by s.id desc offset $window::bigint - 1 limit 1) as floor,
       array(select s.id from seen s
             where s.tenant = $tenant and s.type = $exact_type and s.void_at is null
               and ($open::boolean is null or s.open = $open)
             order by s.id desc limit $limit) as found;

-- name: walk_receipts_of_event
-- parameters: tenant, before_id, from_id, window, limit, open, exact_type, type_like, event_id, event_receipt,
--             endpoints, any_endpoint
-- index: receipts_event_key, receipts_pkey or receipts_page, deliveries_pkey
-- Return a tenant's receipts that have this event ID.
-- Relay-generated event ids are not in the index, because they contain their receipt id, `event_receipt`.
with named as materialized (
    select r.id, r.type, r.is_open, r.is_void from receipts_with_event_id($tenant, $event_id::text) r
    where r.id < $before_id::uuid and r.id >= $from_id::uuid
    order by r.id desc limit $window
), floor as materialized (
    select n.id from named n order by n.id desc offset $window::bigint - 1 limit 1
), seen as (
    select n.id, n.type, n.is_open, n.is_void from named n
    union all
    select r.id, r.type, r.outcome is null, r.void_at is not null from receipts r
    where r.id = $event_receipt::uuid and r.tenant = $tenant and event_id_of(r.id, r.event_id) = $event_id
      and r.id < $before_id::uuid and r.id >= coalesce((select f.id from floor f), $from_id::uuid)
      and event_id_of(r.id, null) = $event_id
)
select (select f.id from floor f) as floor,
       array(select s.id from seen s
             where not s.is_void and ($open::boolean is null or s.is_open = $open)
               and ($exact_type::text is null or s.type = $exact_type)
               and ($type_like::text is null or s.type like $type_like)
               and ($any_endpoint::boolean or exists (
                   select from deliveries d
                   where d.id between first_delivery_id(s.id) and last_delivery_id(s.id)
                     and d.receipt_id = s.id and d.endpoint_id = any ($endpoints::uuid[])))
             order by s.id desc limit $limit) as found;

-- name: walk_receipts_of_consumer
-- parameters: tenant, before_id, from_id, window, limit, open, exact_type, type_like, endpoints, last_delivery
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, receipts_pkey
-- Return the receipts that have a delivery to one of these endpoints.
with index_ranges as (
    select e.id as endpoint, s.status from unnest($endpoints::uuid[]) as e (id)
    cross join unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
), floor as materialized (
    -- Find the delivery that fills the window. Round its ID down, so that the window has all deliveries of its receipt.
    select first_delivery_id(newest.id) as id from index_ranges i
    cross join lateral (
        select d.id from deliveries_to(i.endpoint, i.status) d
        where d.id between $from_id::uuid and $last_delivery::uuid
        order by d.endpoint_id desc, d.id desc
        limit $window
    ) newest
    order by newest.id desc
    offset $window::bigint - 1 limit 1
), seen as (
    select distinct in_window.receipt_id from index_ranges i
    cross join lateral (
        select d.receipt_id from deliveries_to(i.endpoint, i.status) d
        where d.id between coalesce((select f.id from floor f), $from_id::uuid) and $last_delivery::uuid
        order by d.endpoint_id, d.id offset 0
    ) in_window
), matching as (
    select r.id from seen s
    cross join lateral (select * from receipts r0 where r0.id = s.receipt_id offset 0) r
    where r.tenant = $tenant
      and r.id < $before_id::uuid
      and r.id >= $from_id::uuid
      and ($open::boolean is null or (r.outcome is null) = $open)
      and ($exact_type::text is null or r.type = $exact_type)
      and ($type_like::text is null or r.type like $type_like)
)
select (select f.id from floor f) as floor,
       array(select m.id from matching m order by m.id desc limit $limit) as found;

-- name: walk_open_receipts
-- parameters: tenant, before_id, from_id, window, limit, type_like, last_delivery
-- index: deliveries_owed, deliveries_leased, receipts_unrouted_page or receipts_unrouted, receipts_pkey
-- Return a tenant's receipts that have no outcome yet.
-- Scan unfinished deliveries, skipping from one receipt to the next, and merge in leased deliveries, which
-- that index omits, and unrouted events.
with recursive step as (
    (select first_delivery_id(d.id) as id, 1 as steps from deliveries d
     where d.tenant = any (array[$tenant::text]) and d.id <= $last_delivery::uuid and d.id >= $from_id::uuid
       and d.status in ('pending', 'in_flight', 'dead') and d.discarded_at is null and d.lease_token is null
     order by d.tenant desc, d.id desc limit 1)
    union all
    select n.id, s.steps + 1 from step s
    cross join lateral (
        select first_delivery_id(d.id) as id from deliveries d
        where d.tenant = any (array[$tenant]) and d.id < s.id and d.id >= $from_id
          and d.status in ('pending', 'in_flight', 'dead') and d.discarded_at is null and d.lease_token is null
        order by d.tenant desc, d.id desc limit 1
    ) n
    where s.steps < $window
), open as materialized (
    select s.id from step s
    union
    select first_delivery_id(d.id) from leased_between($from_id, $last_delivery) d
    where d.tenant = $tenant
    order by id desc limit $window
), newest_unrouted as (
    select r.id, r.type from receipts r
    where (r.tenant, r.id) < ($tenant, $before_id::uuid) and r.tenant >= $tenant
      and r.unrouted_at is not null
    order by r.tenant desc, r.id desc limit $window
), unrouted as materialized (
    select * from newest_unrouted n where n.id >= $from_id
), floor as materialized (
    select greatest((select o.id from open o order by o.id desc offset $window::bigint - 1 limit 1),
                    (select u.id from unrouted u order by u.id desc offset $window::bigint - 1 limit 1)) as id
), seen as (
    select r.id, r.type from open s
    cross join lateral (
        select * from receipts r0
        where r0.id between s.id and last_delivery_id(s.id) offset 0
    ) r
    where r.tenant = $tenant and r.expected > 0 and r.outcome is null
    union all
    select u.id, u.type from unrouted u
)
select f.id as floor,
       array(select s.id from seen s
             where s.id < $before_id::uuid and s.id >= coalesce(f.id, $from_id::uuid)
               and ($type_like::text is null or s.type like $type_like)
             order by s.id desc limit $limit) as found
from floor f;

-- name: show_receipts
-- parameters: tenants text[], receipts uuid[]
-- index: receipts_pkey, journal_pkey
-- Return the rows of an event list: each receipt with its event's details, newest first.
select r.id, r.rules_version, r.expected, r.acked, r.discarded, r.redriven, r.reason::text as reason,
       r.outcome::text as outcome, r.closed_at, r.unrouted_at, r.routed_at, r.deliver_at, j.event_id, j.type, j.schema, j.tenant,
       shown_source(j.type, j.source) as source, is_test_event(j.source) or is_source_test(j.forwarded) as is_test,
       j.received_at, j.partition, j.number, j.content_type, j.payload_sha256,
       octet_length(j.payload) as payload_bytes, j.checked_us, j.assigned_us, j.committed_at, j.erased_at, r.canceled_at,
       coalesce(j.channels, '{}') as channels, is_from_vendor(j.tenant, j.source, j.received_at, j.forwarded)
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
cross join lateral (select * from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0) j
where r.tenant = any ($1::text[]) and r.void_at is null
order by r.id desc;

-- name: show_deliveries_of_receipts
-- parameters: tenants text[], receipts uuid[], max_per_receipt
-- index: deliveries_pkey
-- Return the first deliveries of each receipt, with their states.
select d.*,
       -- include: delivery_state
       -- include: cancellation
       -- include: history_omitted
from unnest($receipts::uuid[]) as r (id)
cross join lateral (
    select s.* from shown_deliveries s
    where s.tenant = any ($tenants::text[]) and s.receipt_id = r.id
      and s.id between first_delivery_id(r.id) and last_delivery_id(r.id)
    order by s.id limit $max_per_receipt
) d
order by d.id;

-- name: walk_endpoint_deliveries
-- parameters: endpoint, before_id, window, limit, statuses text[], states text[]
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, deliveries_pkey
-- Examine the newest deliveries that have one of the statuses. Null states match all of them.
with seen as materialized (
    select d.id from unnest($statuses::text[]::delivery_status[]) as s (status)
    cross join lateral (
        select d.id from deliveries_to($endpoint::uuid, s.status) d where d.id < $before_id::uuid
        order by d.endpoint_id desc, d.id desc limit $window::bigint
    ) d
    order by d.id desc limit $window
)
select (select s.id from seen s order by s.id desc offset $window - 1) as floor,
       array(select s.id from seen s
             where $states::text[] is null
               or (select delivery_state(d) = any ($states) from deliveries d where d.id = s.id)
             order by s.id desc limit $limit) as found;

-- name: show_endpoint_deliveries
-- parameters: tenant, deliveries uuid[]
-- index: deliveries_pkey, receipts_pkey
-- Return the rows of an endpoint's delivery list, each with its state and its event's ID and type.
select d.*, event_id_of(d.receipt_id, r.event_id) as event_id, r.type as event_type,
       is_test_receipt(d.receipt_id) as is_test,
       -- include: delivery_state
       -- include: cancellation
       -- include: history_omitted
from shown_deliveries d
cross join lateral (select r0.event_id, r0.type from receipts r0 where r0.id = d.receipt_id offset 0) r
where d.tenant = $1 and d.id = any ($2::uuid[])
order by d.id desc;

-- name: endpoints_named
-- parameters: tenant, name
-- index: endpoints_every_name
-- Return the current endpoint with that name, then the removed ones, newest first.
select e.id from endpoints e where e.tenant = $1 and e.name = $2
order by e.removed_at desc nulls first, e.id desc;

-- name: in_states_among
-- parameters: receipts uuid[], endpoints uuid[], states text[]
-- index: receipts_pkey, deliveries_pkey
-- Return the given receipts that have a delivery to one of the endpoints in one of the states.
-- Null endpoints match all endpoints. An unrouted event is a dead letter until it is discarded.
select w.id from unnest($receipts::uuid[]) with ordinality as w (id, n)
where (select true from deliveries d
       where d.id between first_delivery_id(w.id) and last_delivery_id(w.id)
         and d.receipt_id = w.id and ($endpoints::uuid[] is null or d.endpoint_id = any ($endpoints))
         and delivery_state(d) = any ($states::text[])
       order by d.id limit 1)
   or (select case when r.outcome is null then 'dead' when r.discarded > 0 then 'discarded' end = any ($states)
       from receipts r where r.id = w.id and r.expected = 0)
order by w.n;

-- name: progress_among
-- parameters: receipts uuid[], progress
-- index: receipts_pkey, deliveries_pkey
-- Return the given receipts that went to no endpoint (`not_sent`), were `delivered`, or else are still being sent.
select given.id from unnest($1::uuid[]) with ordinality as given (id, ordinal)
where case $2::text
    when 'not_sent' then (select r.expected = 0 from receipts r where r.id = given.id)
    when 'delivered' then (
        -- The receipt has deliveries, and all are acknowledged.
        select r.acked = greatest(r.expected, 1)
               -- A cancellation also counts in `acked`, so at least one delivery must have been sent.
               and (r.had_cancellation is null or exists (
                   select from deliveries d
                   where d.id between first_delivery_id(given.id) and last_delivery_id(given.id)
                     and d.receipt_id = given.id
                     and not ended_unsent(d)
                   offset 0))
        from receipts r where r.id = given.id)
    else (
        select true from deliveries d
        where d.id between first_delivery_id(given.id) and last_delivery_id(given.id)
          and d.receipt_id = given.id
          -- The cast rules out the indexes of all pending deliveries.
          and d.status::text in ('pending', 'in_flight')
        order by d.id limit 1)
    end
order by given.ordinal;

-- name: from_source_among
-- parameters: receipts uuid[], source
-- index: receipts_pkey, journal_pkey
-- Return the given receipts whose events came from this source.
select w.id from unnest($1::uuid[]) with ordinality as w (id, n)
cross join lateral (select r0.journal_day from receipts r0 where r0.id = w.id offset 0) r
cross join lateral (
    select j0.type, j0.source from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id offset 0
) j
where shown_source(j.type, j.source) = $2::text
order by w.n;

-- name: sent_types
-- parameters: tenant, source, types_start, before_id, newest_events, max_types, max_per_type
-- index: receipts_page, receipts_type, journal_pkey
-- Return the event types that a source has sent, apart from its tests. The list can be incomplete.
-- No index has the source, so examine two samples. The tenant's newest events have the common types. For the rare ones,
-- skip from type to type. That index mixes all tenants' types, so in a large installation the skipping ends early.
with recursive kind as (
    (select type_key(r.tenant, r.type) as key, r.tenant, r.type, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) limit 1)
    union all
    select n.key, n.tenant, n.type, k.steps + 1 from kind k
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) > k.key order by type_key(r.tenant, r.type) limit 1
    ) n
    where k.steps < $max_types
), sample as (
    (select r.id, r.journal_day, r.tenant, r.type from receipts r
     where (r.tenant, r.id) <= ($tenant::text, $before_id::uuid) and r.tenant >= $tenant
     order by r.tenant desc, r.id desc limit $newest_events)
    union all
    select n.* from kind k
    cross join lateral (
        select r.id, r.journal_day, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) = k.key order by time_slot(r.id) desc limit $max_per_type
    ) n
    where k.tenant = $tenant and starts_with(k.type, $types_start)
), candidate as materialized (
    select s.type, array_agg(s.id) as ids, array_agg(s.journal_day) as days from sample s
    where s.tenant = $tenant and starts_with(s.type, $types_start) group by s.type
)
select c.type from candidate c
where (select true from unnest(c.ids, c.days) as e (id, day)
       cross join lateral (
           select j0.source, j0.forwarded from journal j0 where j0.day = e.day and j0.receipt_id = e.id offset 0
       ) j
       where j.source = $source::text and not is_source_test(j.forwarded) limit 1)
order by c.type collate "C";
