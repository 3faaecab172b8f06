-- The throughput and backlog of a set of tenants.
-- Idioms (docs/internals/sql.md): unmerged query, index order, range match.

-- name: oldest_open
-- parameters: tenants text[], retry_window_seconds, preset_window_seconds, ack_seconds
-- index: endpoints_page or endpoints_name or endpoints_every_name, deliveries_to_unscheduled, deliveries_leased, journal_pkey
-- Return the oldest open receipt among the active endpoints. See oldest_open_delivery.sql.
select extract(epoch from now() - d.committed_at)::double precision as age, d.receipt_id, e.tenant
from endpoints_of($tenants) e
cross join unnest('{pending,in_flight}'::delivery_status[]) as s (status)
cross join lateral oldest_open_delivery(e.id, s.status, e.retry, $retry_window_seconds, $preset_window_seconds,
                                        $ack_seconds) d
where e.status = 'active'
order by d.committed_at limit 1;

-- name: count_recent_events
-- parameters: tenants text[], first_id, max integer
-- index: receipts_page
-- Count the most recent events and return the id of the oldest among them.
select count(*) as events, (array_agg(r.id order by r.id))[1] as first
from (
    select r1.id from unnest($tenants::text[]) as t (id)
    cross join lateral (select r0.id from receipts r0 where r0.tenant = t.id and r0.id >= $first_id order by r0.id desc
                        limit $max) r1
    order by r1.id desc limit $max
) r;

-- name: count_recent_acks
-- parameters: tenants text[]
-- index: acks_counted_pkey, endpoints_page or endpoints_name or endpoints_every_name, recent_attempts_shard
-- Sum the latest six ten-second intervals that every process has already reported. For a customer, acks_counted has
-- only the explicit acknowledgments.
select coalesce(sum(c.acks), 0)::bigint from (
    select a.at, a.acks from unnest($1::text[]) as t (id)
    cross join lateral (select a0.at, a0.acks from acks_counted a0 where a0.tenant = t.id offset 0) a
    where a.at >= date_bin('10 seconds', now(), 'epoch') - interval '80 seconds'
    union all
    select r.at, r.attempts from endpoints_of($1) e
    cross join recent_attempts_of(e.id, date_bin('10 seconds', now(), 'epoch') - interval '80 seconds') r
    where r.acked and is_customer(e.tenant)
) c
where c.at < date_bin('10 seconds', now(), 'epoch') - interval '20 seconds';

-- name: endpoint_queue_summary
-- parameters: tenants text[], max names integer
-- index: endpoints_page or endpoints_name or endpoints_every_name, endpoint_state_pkey, deliveries_pending
-- Return the worst delivery lag, and lists of blocked endpoints.
-- Each limit lists the endpoints whose due deliveries it blocks. `open_breakers` lists those whose circuit breaker is
-- not closed. Paused and disabled endpoints have their own lists.
with endpoint_queue as materialized (
    select e.id, e.name, e.tenant, s.breaker <> 'closed' as has_open_breaker, hold.blocked_by,
           case when earliest.due_at <= now() and hold.blocked_by is null
                then date_part('epoch', now() - lag_since(e, s, earliest.due_at)) end as lag_seconds
    from endpoints_of($1) e
    cross join lateral state_of(e.id) s
    left join lateral (
        select d.due_at from deliveries d
        where d.status = 'pending'
          and d.endpoint_id = e.id
          -- A source's test at an inactive endpoint is no backlog.
          and (e.status = 'active' or not carries_source_test(d.journal_day, d.receipt_id))
        order by d.due_at limit 1
    ) earliest on true
    left join lateral (
        select coalesce(case when e.status = 'disabled' then 'disabled' end,
                        blocking_limit(e, s, true, now()),
                        case when is_full(s) then 'endpoint_concurrency' end) as blocked_by
        where earliest.due_at <= now() offset 0
    ) hold on true
), listed as (
    select l.list, q.id, q.name, q.tenant, count(*) over (partition by l.list) as total,
           row_number() over (partition by l.list order by q.name, q.id) as ordinal
    from endpoint_queue q
    cross join lateral (values (q.blocked_by), (case when q.has_open_breaker then 'open_breakers' end)) as l (list)
    where l.list is not null
), shortened as (
    select l.list, l.total,
           jsonb_agg(jsonb_build_object(
               'consumer', l.name, 'endpoint', l.id, 'tenant', l.tenant,
               'tenant_name', (select t.name from tenants t where t.id = l.tenant)
           ) order by l.ordinal) as first
    from listed l
    where l.ordinal <= $2
    group by l.list, l.total
)
select (select greatest(max(q.lag_seconds), 0) from endpoint_queue q) as late,
       coalesce(jsonb_object_agg(s.list, jsonb_build_object('total', s.total, 'first', s.first)), '{}')::text as lists
from shortened s;

-- name: tenant_queue_depth
-- parameters: tenants text[], max integer
-- index: endpoints_page or endpoints_name or endpoints_every_name, deliveries_pending or deliveries_to_unscheduled, deliveries_leased, deliveries_dead_reason or deliveries_dead, receipts_unrouted
-- Count the tenants' backlog, in-flight deliveries, listed dead letters and scheduled deliveries, each up to the limit.
with backlog as (
    select from endpoints_of($1) e
    cross join lateral oldest_backlog(e.id, $2) d
    limit $2
), in_flight as (
    select from endpoints_of($1) e
    cross join lateral (
        select from deliveries d where d.endpoint_id = e.id and d.status = 'in_flight' limit $2
    ) of_endpoint
    limit $2
), dead_deliveries as (
    select from unnest($1::text[]) as t (id)
    cross join listed_reasons(null) as w (reason)
    cross join lateral (
        select from deliveries d
        where d.tenant = t.id and d.dead_reason between w.reason and w.reason
          and d.status = 'dead' and d.discarded_at is null
        order by d.dead_reason, d.dead_at, d.id limit $2
    ) of_tenant
    limit $2
), unrouted_events as (
    select from unnest($1::text[]) as t (id)
    cross join lateral (
        select from receipts r
        where r.tenant = t.id and r.unrouted_at is not null
        order by r.unrouted_at limit $2
    ) of_tenant
    limit $2
), scheduled as (
    select from endpoints_of($1) e
    cross join lateral (
        select from scheduled_deliveries(e.id, now(), 'infinity') d
        order by d.endpoint_id, d.scheduled_for limit $2
    ) of_endpoint
    limit $2
)
select (select count(*) from backlog) as pending,
       (select count(*) from in_flight) as in_flight,
       (select count(*) from dead_deliveries) + (select count(*) from unrouted_events) as dead,
       (select count(*) from scheduled) as scheduled;

-- name: count_new_dead_letters
-- parameters: tenants text[]
-- index: dead_letter_minutes_pkey, dead_letters_noted_tenant
-- Like recent_dead_letters, but for all endpoints together.
select l.reason::text as reason, sum(l.letters)::bigint as letters
from unnest($1::text[]) as t (id)
cross join lateral (
    select m.reason, m.letters from dead_letter_minutes m
    where m.tenant = t.id and m.minute > now() - interval '15 minutes' and m.minute <= now()
    union all
    select n.reason, n.letters from dead_letters_noted n
    where n.tenant = t.id and n.at > now() - interval '15 minutes' and n.at <= now()
    offset 0
) l
group by l.reason
having sum(l.letters) > 0;
