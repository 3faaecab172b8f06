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
-- List the customers that can contribute to any statement in workload.sql, so that idle customers cost nothing.
with busy_endpoints (id) as (
    select d.endpoint_id from deliveries d where d.status = 'pending' group by d.endpoint_id
    union select d.endpoint_id from deliveries d where d.status = 'in_flight'
    union select s.endpoint_id from endpoint_state s where s.breaker <> 'closed'
    union select unnest(r.endpoints) from generate_series(0, 255) as n (shard)
          cross join lateral (select r0.endpoints from recent_attempts r0
                              where r0.shard = n.shard and r0.at >= now() - interval '90 seconds' offset 0) r
), busy (tenant) as (
    select (select e.tenant from endpoints e where e.id = b.id) from busy_endpoints b
    union select d.tenant from deliveries d where d.status = 'dead' and d.discarded_at is null group by d.tenant
    union select r.tenant from receipts r where r.unrouted_at is not null group by r.tenant
    -- An id starts with its event's time in milliseconds.
    union (select r.tenant from receipts r
           where r.id >= rpad(lpad(to_hex((extract(epoch from now()) * 1000)::bigint - 60000), 12, '0'), 32, '0')::uuid
           order by r.id)
    union select a.tenant from acks_counted a where a.at >= now() - interval '90 seconds'
    union (select m.tenant from dead_letter_minutes m where m.minute > now() - interval '15 minutes' order by m.minute)
)
select t.parent as organization, array_agg(b.tenant order by b.tenant) as customers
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
