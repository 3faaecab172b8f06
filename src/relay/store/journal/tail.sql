-- Follow one tenant's events by journal position.

-- name: follow_journal
-- parameters: tenant, after number, from day, max lookback, max events, consumer or null
-- index: tenants_pkey, journal_partition_number_day_key, journal_pkey, receipts_pkey or receipts_page, endpoints_every_name, deliveries_to_delivered or deliveries_pkey
-- Return the tenant's newest events after a position, with their count in `total`, or one row with only the head if
-- there are none. Void events are flagged so that the caller can skip them. Deliveries are read only for an endpoint
-- filter.
--
-- An append locks the partition's head until it commits, so a reader that sees a head also sees every position below
-- it.
with journal_end as materialized (
    select t.partition, h.next_number - 1 as head
    from tenants t join journal_heads h on h.partition = t.partition where t.id = $1
), recent as materialized (
    -- The row comparison starts the scan but cannot end it. The limit does, because positions are gapless.
    select j.day, j.receipt_id, count(*) over () as total
    from journal_end p cross join lateral (
        select j0.day, j0.receipt_id, j0.tenant, j0.number from journal j0
        where (j0.partition, j0.number) <= (p.partition, p.head) and j0.day between $3::date and $3::date + 2
        order by j0.partition desc, j0.number desc limit least(greatest(p.head - $2::bigint, 0), $4::bigint)
    ) j
    where j.tenant = $1 and j.number > greatest($2::bigint, p.head - $4::bigint)
    order by j.number desc limit $5
), named as materialized (
    select e.id from endpoints e where e.tenant = $1 and e.name = $6::text
    order by e.removed_at desc nulls first, e.id desc limit 100
), shown as (
    select c.receipt_id as id, j.number, c.total, j.type, shown_source(j.type, j.source) as source,
           j.received_at, octet_length(j.payload) as bytes,
           r.void_at is not null as is_void,
           $6::text is null or exists (
               select from named e
               cross join unnest('{delivered,pending,in_flight,dead}'::delivery_status[]) as s (status)
               cross join lateral (
                   select from deliveries_to(e.id, s.status) d
                   where d.receipt_id = c.receipt_id
                     and d.id between overlay(c.receipt_id::text placing '00000000' from 29)::uuid
                                  and overlay(c.receipt_id::text placing 'ffffffff' from 29)::uuid offset 0
               ) d
           ) as is_for_consumer
    from recent c
    cross join lateral (select * from journal j0 where j0.day = c.day and j0.receipt_id = c.receipt_id offset 0) j
    cross join lateral (select * from receipts r0 where r0.id = c.receipt_id and r0.tenant = $1 offset 0) r
)
select p.partition, p.head, s.* from journal_end p left join shown s on true
order by s.number;

-- name: events_at
-- parameters: tenant, numbers bigint[], from day
-- index: tenants_pkey, journal_partition_number_day_key
-- Selecting the first row at or after each position forces the planner to use the intended index.
select j.receipt_id as id, j.number, j.type, shown_source(j.type, j.source) as source,
       j.received_at, octet_length(j.payload) as bytes,
       true as is_for_consumer
from tenants t cross join unnest($2::bigint[]) as w (number)
cross join lateral (
    select * from journal j0
    where (j0.partition, j0.number) >= (t.partition, w.number) and j0.day between $3::date and $3::date + 2
    order by j0.partition, j0.number limit 1
) j
where t.id = $1 and j.tenant = $1 and j.number = w.number;

-- name: summarize_receipts
-- parameters: tenant, receipts uuid[]
-- index: receipts_pkey or receipts_page, deliveries_pkey, endpoints_pkey
-- Summarize each receipt's progress. Read only one endpoint name for each. For a closed receipt, read no
-- deliveries if the tenant never had a script.
select r.id, r.expected, r.acked, r.discarded, r.reason::text as reason, r.outcome::text as outcome,
       d.dead, d.received, d.retrying, d.next_at,
       (select (select e.name from endpoints e where e.id = t.endpoint_id)
                   || ': ' || coalesce(t.last_error, t.dead_reason::text)
        from deliveries t where t.id = d.failed_id) as trouble,
       case when r.acked > 0 and (select max(e.transformation_revision) from endpoints e where e.tenant = $1) > 0 then (
           select count(*) from deliveries c
           where c.receipt_id = r.id
             and c.id between overlay(r.id::text placing '00000000' from 29)::uuid
                          and overlay(r.id::text placing 'ffffffff' from 29)::uuid
             and c.acked_at is not null and is_canceled(c.script_runs, c.generation)
       ) else 0 end as canceled
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from receipts r0 where r0.id = w.id and r0.tenant = $1 and r0.void_at is null offset 0) r
cross join lateral (
    select count(*) filter (where o.status = 'dead') as dead,
           count(*) filter (where o.received_at is not null and o.status <> 'dead') as received,
           count(*) filter (where o.attempts > 0 and o.received_at is null and o.status <> 'dead') as retrying,
           min(nullif(o.due_at, parked_at())) filter (where o.attempts > 0 and o.status = 'pending') as next_at,
           (array_agg(o.id) filter (where o.last_error is not null or o.status = 'dead'))[1] as failed_id
    from (
        select * from deliveries d0
        where r.outcome is null and d0.tenant = $1 and d0.receipt_id = r.id
          and d0.id between overlay(r.id::text placing '00000000' from 29)::uuid
                        and overlay(r.id::text placing 'ffffffff' from 29)::uuid
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
          and (d0.attempts > 0 or d0.status = 'dead')
        order by d0.id limit 10000
    ) o
) d;

-- name: blocking_limits
-- parameters: tenant, receipts uuid[]
-- index: deliveries_pkey
-- Return the limits that block each receipt, as in a delivery's `waiting_for`, except that a disabled endpoint gives
-- `disabled`. Sample up to 100 pending deliveries per receipt, and check each endpoint once for its untried
-- deliveries and once for its retries.
with endpoint_queue as materialized (
    select d.endpoint_id, (array_agg(d.id))[1] as delivery, array_agg(w.id) as receipts,
           array_agg(d.due_at) as due_times
    from unnest($2::uuid[]) as w (id)
    cross join lateral (
        select * from deliveries d0
        where d0.id between overlay(w.id::text placing '00000000' from 29)::uuid
                        and overlay(w.id::text placing 'ffffffff' from 29)::uuid and d0.receipt_id = w.id
          and d0.status::text = 'pending'  -- The cast rules out the index of all pending deliveries.
        order by d0.id limit 100
    ) d
    where d.tenant = $1
    group by d.endpoint_id, d.attempts = 0
)
select distinct w.receipt_id, case when w.due_at = parked_at() then 'order' else g.blocked_by end as blocked_by
from endpoint_queue l
cross join lateral (
    select case when s.endpoint_status = 'active' then s.held_reason else s.endpoint_status end as blocked_by,
           case when s.endpoint_status = 'active' then s.held_until end as until
    from shown_deliveries s where s.id = l.delivery offset 0
) g
cross join lateral unnest(l.receipts, l.due_times) as w (receipt_id, due_at)
where w.due_at = parked_at() or g.blocked_by is not null and (g.until is null or g.until > w.due_at);

-- name: void_among
-- parameters: receipts uuid[]
-- index: receipts_pkey
-- The caller has checked the receipts' tenant.
select r.id from receipts r where r.id = any ($1::uuid[]) and r.void_at is not null;
