-- Lookups in a tenant and its customers, or in every tenant if `within` is null.
-- Idioms (docs/internals/sql.md): unmerged query, index match, index order.

-- name: locate_id
-- parameters: within, id
-- index: receipts_pkey, deliveries_pkey, endpoints_pkey, tenants_pkey
-- Return the receipt or endpoint with this ID, and its tenant. A delivery's ID finds its receipt.
select f.kind, f.id, f.tenant, f.name from (
    (select 'receipt' as kind, r.id, r.tenant, r.type as name, r.void_at is null as is_visible
     from receipts r where r.id = coalesce((select d.receipt_id from deliveries d where d.id = $id), $id))
    union all
    (select 'endpoint', e.id, e.tenant, e.name, e.removed_at is null from endpoints e where e.id = $id)
    offset 0
) f
where f.is_visible
  and (select t.removed_at is null and ($within::text is null or $within in (t.id, t.parent))
       from tenants t where t.id = f.tenant);

-- name: locate_endpoints
-- parameters: within, reference, limit
-- index: endpoints_reference, tenants_pkey
-- Return the endpoints with this name, uid or Svix ID. The array is the key of the index endpoints_reference.
select 'endpoint' as kind, e.id, e.tenant, e.name from (
    select e0.id, e0.tenant, e0.name, e0.removed_at from endpoints e0
    where array[lower(e0.name), e0.uid, e0.svix_id] && array[$reference::text, lower($reference)] offset 0
) e
where e.removed_at is null
  and (select t.removed_at is null and ($within::text is null or $within in (t.id, t.parent))
       from tenants t where t.id = e.tenant)
limit $limit;

-- name: endpoint_candidates
-- parameters: tenant, includes_customers, id, text, url_pattern, limit
-- index: endpoints_every_name, endpoints_pkey, endpoints_reference, endpoints_label, tenants_pkey
-- Return the current and removed endpoints that have this ID or name, and then those that may have the text as a label.
-- A null tenant stands for every tenant. The arrays are the keys of endpoints_reference and endpoints_label.
with by_id_or_name as (
    (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
     where not $includes_customers::boolean and e0.tenant = $tenant::text order by e0.name offset 0)
    union all
    (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
     where $includes_customers and e0.id = $id::uuid offset 0)
    union all
    (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
     where $includes_customers and array[lower(e0.name), e0.uid, e0.svix_id] && array[lower($text::text)] offset 0)
), by_label as (
    select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
    where $includes_customers
      and array[left(e0.description, 200), left(substring(e0.url from '^(?:[^/?]*://)?([^/?]*)'), 200)]
          && array[left($text, 200), left(substring($text from '^(?:[^/?]*://)?([^/?]*)'), 200)]
    offset 0
), matching as (
    select * from by_id_or_name e where e.id = $id or $text in (e.name, e.description) or e.url like $url_pattern::text
    union
    select * from by_label e where e.description = $text or e.url like $url_pattern
)
select e.id, e.tenant, e.name, e.description, e.url, e.removed_at is not null as is_removed
from matching e
where e.tenant = $tenant
   or (select t.removed_at is null and ($tenant is null or t.parent = $tenant) from tenants t where t.id = e.tenant)
order by e.id = $id desc, e.name = $text desc, is_removed, e.id desc
limit $limit;

-- name: endpoints_by_names
-- parameters: tenant, includes_customers, names text[]
-- index: endpoints_every_name, endpoints_reference, tenants_pkey
-- For each name, return up to two current endpoints, or else the newest removed one. Return the oldest first.
-- Thousands of customers can share a name, and two show that they do. A null tenant stands for every tenant.
select e.id, e.tenant, e.name, e.description, e.url, e.removed_at is not null as is_removed
from unnest($names::text[]) as w (name)
cross join lateral (
    with named as (
        select * from (
            (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
             where not $includes_customers::boolean and e0.tenant = $tenant::text and e0.name = w.name offset 0)
            union all
            (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
             where $includes_customers and array[lower(e0.name), e0.uid, e0.svix_id] && array[lower(w.name)] offset 0)
        ) e1
        where e1.name = w.name
          and (select t.removed_at is null and ($tenant is null or $tenant in (t.id, t.parent))
               from tenants t where t.id = e1.tenant)
    ), live as (
        select * from named n where n.removed_at is null limit 2
    )
    select * from live
    union all
    (select * from named n where not exists (select from live) order by n.id desc limit 1)
) e
order by e.id;

-- name: tenant_labels
-- parameters: within, tenants
-- index: tenants_pkey
select t.id, t.name, t.uid from unnest($tenants::text[]) as w (id)
cross join lateral (select * from tenants t0 where t0.id = w.id offset 0) t
where $within::text is null or $within in (t.id, t.parent);

-- name: endpoint_names
-- parameters: within, endpoints
-- index: endpoints_pkey, tenants_pkey
select e.id, e.name, e.description, e.url from unnest($endpoints::uuid[]) as w (id)
cross join lateral (select * from endpoints e0 where e0.id = w.id offset 0) e
where (select $within::text is null or $within in (t.id, t.parent) from tenants t where t.id = e.tenant);

-- name: owning_customer
-- parameters: organization, id
-- index: receipts_pkey, deliveries_pkey, endpoints_pkey, keys_pkey, sources_pkey, replays_pkey, recoveries_pkey, erasures_pkey, dead_letter_jobs_pkey, tenants_pkey
-- Return the organization's customer that owns the resource with this ID, of whatever kind.
-- Removed resources count too, because the caller's use case decides what a request for one returns.
select f.tenant from (
    select r.tenant from receipts r where r.id = $id
    union all select d.tenant from deliveries d where d.id = $id
    union all select e.tenant from endpoints e where e.id = $id
    union all select k.tenant from keys k where k.id = $id
    union all select s.tenant from sources s where s.id = $id
    union all select p.tenant from replays p where p.id = $id
    union all select v.tenant from recoveries v where v.id = $id
    union all select a.tenant from erasures a where a.id = $id
    union all select j.tenant from dead_letter_jobs j where j.id = $id
    offset 0
) f
where (select t.removed_at is null and t.parent = $organization from tenants t where t.id = f.tenant)
limit 1;
