-- Find recent events to try a change on. No statement's cost grows with the number of stored events.
-- Idioms (docs/internals/sql.md): unmerged query, range match, index match, index order, skip scan, hashed key.

-- name: recent_receipts
-- parameters: tenant, limit
-- index: receipts_page
select r.id, r.type from receipts r
where r.tenant <= $1 and r.tenant >= $1 and r.void_at is null
order by r.tenant desc, r.id desc limit $2;

-- name: sample_of_types
-- parameters: tenants text[], types text[], limit_per_pair, before timestamptz or null
-- index: receipts_type
-- Return the latest events of each pair of a tenant and a type, optionally before a time.
select r.id, r.tenant, r.type from unnest($tenants::text[], $types::text[]) as w (tenant, type)
cross join lateral (
    select r0.id, r0.tenant, r0.type, r0.void_at from receipts r0
    where type_key(r0.tenant, r0.type) = type_key(w.tenant, w.type)
      and time_slot(r0.id) < coalesce(time_slot(first_id_at($before::timestamptz)), '\xffffffffff')
    order by time_slot(r0.id) desc limit $limit_per_pair
) r
where r.tenant = w.tenant and r.type = w.type and r.void_at is null
order by r.id desc;

-- name: sample_of_source
-- parameters: tenant, source, limit
-- index: journal_source
-- Return a tenant's latest events from one source.
-- Other tenants' sources can have the same name, and their events count toward the limit.
select j.receipt_id as id, j.type from (
    select j0.receipt_id, j0.tenant, j0.type from journal j0
    where source_key(j0.source, j0.receipt_id) between source_key($source, '00000000-0000-0000-0000-000000000000')
                                                   and source_key($source, 'ffffffff-ffff-ffff-ffff-ffffffffffff')
    order by source_key(j0.source, j0.receipt_id) desc limit $limit
) j
where j.tenant = $tenant
order by j.receipt_id desc;

-- name: recent_types_of_source
-- parameters: tenant, source_names text[], since timestamptz, newest_events, max_keys, max_per_type
-- index: journal_source, receipts_type, journal_pkey, tenants_pkey
-- Return the types that a source has published to a tenant or its customers, apart from tests.
-- The source's newest events have its common types. If it has more, skip from key to key, as `stored_types` does.
-- Other tenants count toward both limits, so the list is incomplete if both searches end early.
with recursive kind as (
    (select type_key(r.tenant, r.type) as key, r.tenant, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) limit 1)
    union all
    select n.key, n.tenant, k.steps + 1 from kind k
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant from receipts r
        where type_key(r.tenant, r.type) > k.key order by type_key(r.tenant, r.type) limit 1
    ) n
    where k.steps < $max_keys::integer
), newest as materialized (
    select j.* from unnest($source_names::text[]) as s (name)
    cross join lateral (
        select j0.receipt_id, j0.tenant, j0.source, j0.type, j0.forwarded from journal j0
        where source_key(j0.source, j0.receipt_id) between source_key(s.name, first_id_at($since::timestamptz))
                                                       and source_key(s.name, 'ffffffff-ffff-ffff-ffff-ffffffffffff')
        order by source_key(j0.source, j0.receipt_id) desc limit $newest_events
    ) j
), sample as (
    select * from newest
    union all
    select j.* from kind k
    cross join lateral (
        select r0.id, r0.journal_day from receipts r0
        where type_key(r0.tenant, r0.type) = k.key and time_slot(r0.id) >= time_slot(first_id_at($since))
        order by time_slot(r0.id) desc limit $max_per_type
    ) r
    cross join lateral (
        select j0.receipt_id, j0.tenant, j0.source, j0.type, j0.forwarded from journal j0
        where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
    ) j
    where (select count(*) from newest) >= $newest_events
      and (k.tenant = $tenant::text or (select t.parent from tenants t where t.id = k.tenant) = $tenant)
), published as materialized (
    select distinct s.tenant, s.type from sample s
    where s.source = any ($source_names) and s.receipt_id >= first_id_at($since) and not is_source_test(s.forwarded)
)
select array(select p.type from published p
             where p.tenant = $tenant or (select t.parent from tenants t where t.id = p.tenant) = $tenant
             group by p.type order by p.type collate "C") as types,
       (select count(*) from newest) < $newest_events or (select count(*) from kind) < $max_keys as is_complete;

-- name: sample_of_endpoint
-- parameters: endpoint, limit
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead
-- Return the receipts of an endpoint's latest deliveries.
select d.receipt_id from unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
cross join lateral (
    select d0.receipt_id from deliveries_to($1::uuid, s.status) d0 order by d0.endpoint_id desc, d0.id desc limit $2
) d
order by d.receipt_id desc limit $2;

-- name: stored_types
-- parameters: tenant, includes_customers, max_keys
-- index: receipts_type, tenants_pkey
-- Return the types of a tenant's stored events, and optionally of its customers' too.
-- Skip from key to key. The index mixes all tenants' types, so in a large installation the skipping ends early.
with recursive kind as (
    (select type_key(r.tenant, r.type) as key, r.tenant, r.type, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) limit 1)
    union all
    select n.key, n.tenant, n.type, k.steps + 1 from kind k
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) > k.key order by type_key(r.tenant, r.type) limit 1
    ) n
    where k.steps <= $max_keys::integer
)
select array(select distinct k.type from kind k
             where k.tenant = $tenant
                or $includes_customers and (select t.parent from tenants t where t.id = k.tenant) = $tenant) as types,
       (select count(*) from kind) <= $max_keys as is_complete;

-- name: tenants_and_types
-- parameters: organization, max keys
-- index: receipts_type, receipts_pkey, tenants_pkey
-- Return the event types of an organization and of each customer, starting with the most recently published.
with recursive latest_of_key as (
    -- Skip from key to key, as `stored_types` does. A key stands for a tenant and a type.
    (select type_key(r.tenant, r.type) as key, r.tenant, r.type, r.id, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) desc, time_slot(r.id) desc limit 1)
    union all
    select following.key, following.tenant, following.type, following.id, previous.steps + 1
    from latest_of_key previous
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant, r.type, r.id from receipts r
        where type_key(r.tenant, r.type) < previous.key
        order by type_key(r.tenant, r.type) desc, time_slot(r.id) desc limit 1
    ) following
    where previous.steps <= $2::integer
), sampled as (
    select k.tenant, k.type, k.id from latest_of_key k
    union all
    -- In case the skipping ended early, add the installation's newest events.
    (select r.tenant, r.type, r.id from receipts r order by r.id desc limit $2)
), latest as materialized (
    select distinct on (s.tenant, s.type) s.tenant, s.type, s.id from sampled s
    order by s.tenant, s.type, s.id desc
)
select coalesce(array_agg(latest.tenant order by latest.id desc), '{}') as tenants,
       coalesce(array_agg(latest.type order by latest.id desc), '{}') as types,
       (select count(*) from latest_of_key) <= $2 as is_complete
from latest
where latest.tenant = $1
   -- The tenant is a current customer of the organization.
   or (select t.parent = $1 and t.removed_at is null from tenants t where t.id = latest.tenant);

-- name: customers_with_type
-- parameters: organization, type, max_customers
-- index: tenants_of_parent, receipts_type
-- Return the customers that have events of the type, starting with the most recently active.
with customer as materialized (
    select t.id from tenants t
    where t.parent = any (array[$organization::text]) and t.parent <> '' and t.removed_at is null
    order by t.parent, t.id limit $max_customers::integer + 1
)
select array(select c.id from customer c
             cross join lateral (
                 select r0.id from receipts r0 where type_key(r0.tenant, r0.type) = type_key(c.id, $type)
                 order by time_slot(r0.id) desc limit 1
             ) r
             order by r.id desc) as customers,
       (select count(*) from customer) <= $max_customers as is_complete;

-- name: recent_customer_types
-- parameters: organization, limit
-- index: receipts_pkey, tenants_pkey
-- Return the organization's customers and their types among the installation's newest events.
select k.tenant, k.type
from (select distinct r.tenant, r.type from (select r0.tenant, r0.type from receipts r0 order by r0.id desc limit $2) r
      offset 0) k
where (select t.parent = $1 and t.removed_at is null from tenants t where t.id = k.tenant);

-- name: describe_sample
-- parameters: tenants text[], receipts uuid[]
-- index: receipts_pkey, journal_pkey
-- Keep the given order. Tests bypass the usual rules, and void events were never accepted, so both are left out.
select w.id as receipt, j.tenant, j.event_id, j.type, j.source, j.received_at, j.schema, j.is_schema_pinned, j.size,
       coalesce(j.channels, '{}') as channels, j.erased_at is not null as is_erased,
       is_from_vendor(j.tenant, j.source, j.received_at, j.forwarded)
from unnest($2::uuid[]) with ordinality as w (id, n)
cross join lateral (select r0.journal_day, r0.void_at from receipts r0 where r0.id = w.id offset 0) r
cross join lateral (
    select j0.tenant, j0.event_id, j0.type, j0.source, j0.received_at, j0.schema, octet_length(j0.payload) as size,
           j0.is_schema_pinned, j0.channels, j0.erased_at, j0.forwarded
    from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id offset 0
) j
where j.tenant = any ($1::text[]) and r.void_at is null and not (is_test_event(j.source) or is_source_test(j.forwarded))
order by w.n;
