-- The stored totals of large organizations' customers.

-- name: large_organizations
-- parameters: organizations text[], max customers integer
-- index: tenants_of_parent
select array(
    select o.id from unnest($1::text[]) as o (id)
    where exists (select from tenants t where t.parent <> '' and t.parent = o.id and t.removed_at is null
                  order by t.id offset $2)
);

-- name: busy_customers
-- parameters:
-- index: endpoint_state_breaker, recent_attempts_shard, endpoints_pkey, receipts_pkey, dead_letter_minutes_minute, tenants_pkey
-- Return the BusyTenants of each organization. `backlogged` must include every customer that can contribute to the
-- backlog and dead letters in workload.sql. `acks` equals count_recent_acks, but reads each row only once.
with ack_window (since, until) as not materialized (
    select date_bin('10 seconds', now(), 'epoch') - interval '80 seconds',
           date_bin('10 seconds', now(), 'epoch') - interval '20 seconds'
), backlogged_endpoints (id) as (
    select b.endpoint_id from all_backlogs() b group by b.endpoint_id
    union select d.endpoint_id from deliveries d where d.status = 'in_flight'
    union select s.endpoint_id from endpoint_state s where s.breaker <> 'closed'
), backlogged (tenant) as (
    select (select e.tenant from endpoints e where e.id = b.id) from backlogged_endpoints b
    union all select d.tenant from deliveries d where d.status = 'dead' and d.discarded_at is null group by d.tenant
    union all select r.tenant from receipts r where r.unrouted_at is not null group by r.tenant
    union all (select m.tenant from dead_letter_minutes m where m.minute > now() - interval '15 minutes'
               order by m.minute)
), senders (tenant) as (
    -- An id starts with its event's time in milliseconds.
    select r.tenant from receipts r
    where r.id >= rpad(lpad(to_hex((extract(epoch from now()) * 1000)::bigint - 60000), 12, '0'), 32, '0')::uuid
    order by r.id
), acked (tenant, acks) as (
    select (select e.tenant from endpoints e where e.id = a.id and e.removed_at is null), sum(a.attempts)
    -- recent_attempts has 256 shards.
    from generate_series(0, 255) as n (shard)
    cross join lateral (select r0.* from recent_attempts r0, ack_window w
                        where r0.shard = n.shard and r0.at >= w.since and r0.at < w.until offset 0) r
    cross join unnest(r.endpoints, r.acked, r.attempts) as a (id, acked, attempts)
    where a.acked group by a.id
    union all select a.tenant, a.acks from acks_counted a, ack_window w where a.at >= w.since and a.at < w.until
), busy as (
    select u.tenant, bool_or(u.is_backlogged) as is_backlogged, bool_or(u.is_sender) as is_sender, sum(u.acks) as acks
    from (
        select b.tenant, true, false, 0 from backlogged b
        union all select s.tenant, false, true, 0 from senders s
        union all select a.tenant, false, false, a.acks from acked a
    ) u (tenant, is_backlogged, is_sender, acks)
    group by u.tenant
)
select t.parent as organization,
       coalesce(array_agg(b.tenant order by b.tenant) filter (where b.is_backlogged), '{}') as backlogged,
       coalesce(array_agg(b.tenant order by b.tenant) filter (where b.is_sender), '{}') as senders,
       sum(b.acks)::bigint as acks
from busy b
cross join lateral (select t0.parent, t0.removed_at from tenants t0 where t0.id = b.tenant offset 0) t
where t.parent is not null and t.removed_at is null
group by t.parent;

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
