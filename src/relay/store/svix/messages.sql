-- Lists of messages. They omit notices, which the application did not send.
--
-- Each walk_* statement scans up to `window` index entries between two receipt ids, which are both excluded, and
-- returns one row. `found` holds the first `limit` matching receipts. `reached` is the last receipt that it scanned, or
-- null at the end. Only the branch for the requested direction runs.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, range match, late bound, index order, split scan, hashed key.

-- name: walk_messages
-- parameters: tenant, low_id, high_id, is_ascending, window, limit, types, channel, tag, receipts
-- index: receipts_page, journal_pkey
-- Return a page of an application's messages, filtered by event type, channel and tag.
with oldest_first as (
    select r.id, r.type, r.journal_day, r.void_at from receipts r
    where $receipts::uuid[] is null
      and $is_ascending::boolean
      and (r.tenant, r.id) > ($tenant, $low_id::uuid)
      and r.tenant <= $tenant
    order by r.tenant, r.id
    limit $window
), newest_first as (
    select r.id, r.type, r.journal_day, r.void_at from receipts r
    where $receipts is null
      and not $is_ascending
      and (r.tenant, r.id) < ($tenant, $high_id::uuid)
      and r.tenant >= $tenant
    order by r.tenant desc, r.id desc
    limit $window
), preselected as (
    -- If `receipts` is not null, scan only those. They come from receipts_of_types, which has checked their tenant.
    select r.id, r.type, r.journal_day, r.void_at from unnest($receipts) as given (id)
    cross join lateral (select r0.* from receipts r0 where r0.id = given.id offset 0) r
    where given.id > $low_id
      and given.id < $high_id
    order by case when $is_ascending then given.id end, given.id desc
    limit $window
), seen as materialized (
    select r.*, row_number() over () as scan_order
    from (select * from oldest_first union all select * from newest_first union all select * from preselected) r
    where r.id > $low_id
      and r.id < $high_id
), matching as (
    select s.id, s.scan_order from (select * from seen order by scan_order offset 0) s
    cross join lateral (
        select j0.channels, j0.forwarded from journal j0 where j0.day = s.journal_day and j0.receipt_id = s.id offset 0
    ) j
    where s.void_at is null
      and s.type <> 'relay.notice'
      and ($types::text[] is null or s.type = any ($types))
      and ($channel::text is null or $channel = any (j.channels))
      and ($tag::text is null or has_tag(j.forwarded, $tag))
)
select (select s.id from seen s where s.scan_order = $window::bigint) as reached,
       array(select m.id from matching m order by m.scan_order limit $limit) as found;

-- name: walk_endpoint_messages
-- parameters: tenant, low_id, high_id, is_ascending, window, limit, types, channel, tag, endpoint, statuses
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, journal_pkey, delivery_attempts_pkey
-- Return the messages whose delivery to an endpoint has one of the statuses.
-- A delivery id differs from its receipt id only in the last eight hex digits. Deliveries without an attempt are
-- omitted. The status `canceled` selects those that a user or a newer event ended, which are stored as `delivered`.
-- `journal_day - 2` only rules out older partitions of attempts, with a margin for time zones and clock differences.
with seen as materialized (
    select d.*, s.status,
           row_number() over (order by case when $is_ascending::boolean then d.id end, d.id desc) as scan_order
    from (select distinct unnest(array_replace($statuses::text[], 'canceled', 'delivered'))::delivery_status) as s (status)
    cross join lateral (
        (select d.id, d.receipt_id, d.journal_day from deliveries_to($endpoint::uuid, s.status) d
         where $is_ascending and d.id > last_delivery_id($low_id::uuid)
           and d.id < first_delivery_id($high_id::uuid)
         order by d.endpoint_id, d.id limit $window)
        union all
        (select d.id, d.receipt_id, d.journal_day from deliveries_to($endpoint, s.status) d
         where not $is_ascending and d.id > last_delivery_id($low_id)
           and d.id < first_delivery_id($high_id)
         order by d.endpoint_id desc, d.id desc limit $window)
    ) d
)
select (select s.receipt_id from seen s where s.scan_order = $window::bigint) as reached,
       array(select s.receipt_id
             from (select * from seen where scan_order <= $window::bigint order by scan_order offset 0) s
             cross join lateral (
                 select j0.tenant, j0.type, j0.channels, j0.forwarded from journal j0
                 where j0.day = s.journal_day and j0.receipt_id = s.receipt_id offset 0
             ) j
             cross join lateral (
                 select from all_attempts a
                 where a.delivery_id = s.id and a.at >= s.journal_day - 2 and a.outcome_class <> 'deferred' limit 1
             ) a
             where j.tenant = $tenant and j.type <> 'relay.notice' and ($types::text[] is null or j.type = any ($types))
               and (s.status <> 'delivered' or (
                   select case when c.canceled_at is null then 'delivered' else 'canceled' end
                   from deliveries c where c.id = s.id) = any ($statuses))
               and ($channel::text is null or $channel = any (j.channels))
               and ($tag::text is null or has_tag(j.forwarded, $tag))
             order by s.scan_order limit $limit) as found;

-- name: read_messages
-- parameters: tenant, receipts uuid[], max_payload_bytes (null: no payloads), endpoint or null
-- index: receipts_pkey, journal_pkey, deliveries_pkey
-- Return messages in the given order until their payloads reach the size limit. `found` counts those beyond the limit
-- too. With an endpoint, also return the state of the delivery to it.
select m.found, m.id, m.event_id, m.type, m.channels, tags_of(m.forwarded) as tags, m.deliver_at,
       case when $max_payload_bytes::bigint is not null then m.payload end as payload,
       case when d.canceled_at is null then d.status::text else 'canceled' end as status,
       after_rate_limit($endpoint::uuid, planned_attempt(d.status, d.due_at, d.scheduled_for)) as next_attempt
from (
    select w.ordinal, w.id, r.deliver_at, j.*, count(*) over () as found,
           sum(octet_length(j.payload)) over (order by w.ordinal) - octet_length(j.payload) as bytes_before
    from unnest($receipts::uuid[]) with ordinality as w (id, ordinal)
    cross join lateral (
        select r0.journal_day, r0.deliver_at from receipts r0
        where r0.id = w.id and r0.tenant is not distinct from $tenant and r0.void_at is null offset 0
    ) r
    cross join lateral (
        select j0.event_id, j0.type, j0.channels, j0.forwarded, j0.payload
        from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id offset 0
    ) j
) m
left join lateral (
    select d0.status, d0.due_at, d0.scheduled_for, d0.canceled_at from deliveries d0
    where $endpoint::uuid is not null
      and d0.id between first_delivery_id(m.id) and last_delivery_id(m.id)
      and d0.receipt_id = m.id and d0.endpoint_id is not distinct from $endpoint
    limit 1
) d on true
where $max_payload_bytes is null or m.bytes_before < $max_payload_bytes
order by m.ordinal;

-- name: receipts_of_types
-- parameters: tenant, types text[], limit
-- index: receipts_type
-- Return a tenant's receipts of these event types, up to the limit.
-- A hash collision can add another type, so the statements that take this result check the type again.
select array(
    select r.id from unnest($types::text[]) as t (type)
    cross join lateral (
        select r0.id, r0.tenant from receipts r0 where type_key(r0.tenant, r0.type) = type_key($tenant, t.type)
        order by time_slot(r0.id) desc offset 0
    ) r
    where r.tenant = $tenant limit $limit);

-- name: receipt_of_event
-- parameters: tenant, event id
-- index:
select receipt_of_event($1, $2);
