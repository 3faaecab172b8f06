-- The stored totals of large organizations' customers.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup, index match, index order.

-- name: large_organizations
-- parameters: organizations text[], max customers integer
-- index: tenants_of_parent
-- Return the given organizations that have more than this many customers.
select array(
    select o.id from unnest($1::text[]) as o (id)
    where exists (select from tenants t where t.parent <> '' and t.parent = o.id and t.removed_at is null
                  order by t.id offset $2)
);

-- name: busy_customers
-- parameters:
-- index: endpoint_state_breaker, endpoint_state_unhealthy, recent_attempts_shard, endpoints_pkey, receipts_pkey, dead_letter_minutes_minute, tenants_pkey
-- For each organization, total its customers' deliveries, and list the customers with recent activity or trouble.
--
-- A row is a BusyTenants. The counts equal those of tenant_queue_depth and count_recent_acks, but need no lookup for
-- each customer. Instead, collect facts from the whole installation, and then find their owners.
with ack_window (since, until) as not materialized (
    -- The latest six ten-second intervals that every process has already reported.
    select date_bin('10 seconds', now(), 'epoch') - interval '80 seconds',
           date_bin('10 seconds', now(), 'epoch') - interval '20 seconds'
), acked_attempts as (
    select counted.endpoint_id, counted.attempts
    -- recent_attempts has 256 shards.
    from generate_series(0, 255) as shards (shard)
    cross join lateral (
        select r0.* from recent_attempts r0, ack_window w
        where r0.shard = shards.shard
          and r0.at >= w.since
          and r0.at < w.until
        offset 0
    ) r
    cross join unnest(r.endpoints, r.acked, r.attempts) as counted (endpoint_id, acked, attempts)
    where counted.acked
), last_minute_events as (
    select r.tenant from receipts r
    -- An ID starts with its event's time in milliseconds, as 12 hex digits.
    where r.id >= rpad(lpad(to_hex((extract(epoch from now()) * 1000)::bigint - 60000), 12, '0'), 32, '0')::uuid
    order by r.id
), endpoint_facts (id, fact, number) as materialized (
    select b.endpoint_id, 'pending', count(*) from all_backlogs() b group by b.endpoint_id
    union all
    select d.endpoint_id, 'in_flight', count(*) from deliveries d where d.status = 'in_flight' group by d.endpoint_id
    union all
    select s.endpoint_id, 'failing', 1 from endpoint_state s where s.breaker <> 'closed'
    union all
    select s.endpoint_id, 'failing', 1 from endpoint_state s
    where least(s.first_failed_at, s.failing_since) > '-infinity'
    union all
    select a.endpoint_id, 'acks', sum(a.attempts)::bigint from acked_attempts a group by a.endpoint_id
), tenant_facts (id, fact, number) as materialized (
    select e.tenant, f.fact, f.number from endpoint_facts f
    full join (select * from endpoints e0 where e0.id = any (array(select id from endpoint_facts))) e on e.id = f.id
    where e.removed_at is null
    union all
    select d.tenant, 'dead', count(*) filter (where d.dead_reason <> 'endpoint_disabled') from deliveries d
    where d.status = 'dead' and d.discarded_at is null
    group by d.tenant
    union all
    -- An unrouted event is a dead letter too.
    select r.tenant, 'dead', count(*) from receipts r where r.unrouted_at is not null group by r.tenant
    union all
    (select m.tenant, 'new_dead', 1 from dead_letter_minutes m where m.minute > now() - interval '15 minutes'
     order by m.minute)
    union all
    -- These are not in the per-minute totals yet.
    select n.tenant, 'new_dead', 1 from dead_letters_noted n group by n.tenant
    union all
    select e.tenant, 'sent', 1 from last_minute_events e group by e.tenant
    union all
    -- Explicit acknowledgments.
    select a.tenant, 'acks', a.acks from acks_counted a, ack_window w where a.at >= w.since and a.at < w.until
), facts as materialized (
    select f.*, t.parent, t.removed_at from tenant_facts f
    full join (select * from tenants t0 where t0.id = any (array(select id from tenant_facts))) t on t.id = f.id
)
select f.parent as organization,
       -- This must include every customer that adds to endpoint_queue_summary.
       coalesce(array_agg(distinct f.id) filter (where f.fact in ('pending', 'failing')), '{}') as backlogged,
       coalesce(array_agg(distinct f.id) filter (where f.fact = 'new_dead'), '{}') as with_new_dead_letters,
       coalesce(array_agg(f.id) filter (where f.fact = 'sent'), '{}') as senders,
       coalesce(sum(f.number) filter (where f.fact = 'acks'), 0)::bigint as acks,
       coalesce(sum(f.number) filter (where f.fact = 'pending'), 0)::bigint as pending,
       coalesce(sum(f.number) filter (where f.fact = 'in_flight'), 0)::bigint as in_flight,
       coalesce(sum(f.number) filter (where f.fact = 'dead'), 0)::bigint as dead
from facts f
where f.parent is not null
  and f.removed_at is null
group by f.parent;

-- name: read_customer_totals
-- parameters: organization
-- index: customer_totals_pkey
select c.totals::text from customer_totals c where c.organization = $1;

-- name: save_customer_totals
-- parameters: organization, totals json
-- index:
insert into customer_totals (organization, totals) values ($1, $2::text::jsonb)
on conflict (organization) do update set totals = excluded.totals;

-- name: prune_customer_totals
-- parameters: organizations to keep text[]
-- index:
delete from customer_totals c where c.organization <> all ($1::text[]);
