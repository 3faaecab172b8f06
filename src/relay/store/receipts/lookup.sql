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
-- index: tenants_of_parent, endpoints_every_name
-- Return the current and removed endpoints that have this ID or name, and then those that may have the text as a label.
-- A null tenant stands for every tenant.
with in_scope as (
    select $tenant::text as id where $tenant is not null
    union all
    select t.id from tenants t
    where $includes_customers::boolean and t.parent <> '' and t.parent = $tenant and t.removed_at is null
    union all
    select t.id from tenants t where $tenant is null and t.removed_at is null
)
select e.id, e.tenant, e.name, e.description, e.url, e.removed_at is not null as is_removed
from in_scope t
cross join lateral (
    select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
    where e0.tenant = t.id
    order by e0.name offset 0
) e
where e.id = $id::uuid
   or $text::text in (e.name, e.description)
   or e.url like $url_pattern::text
order by e.id = $id desc, e.name = $text desc, is_removed, e.id desc
limit $limit;

-- name: endpoints_by_names
-- parameters: tenant, includes_customers, names text[]
-- index: endpoints_every_name, endpoints_reference, tenants_pkey
-- Return one endpoint for each name, a current one if possible. A null tenant stands for every tenant.
select distinct on (e.name) e.id, e.tenant, e.name, e.description, e.url, e.removed_at is not null as is_removed
from unnest($names::text[]) as w (name)
cross join lateral (
    (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
     where not $includes_customers::boolean and e0.tenant = $tenant::text and e0.name = w.name offset 0)
    union all
    (select e0.id, e0.tenant, e0.name, e0.description, e0.url, e0.removed_at from endpoints e0
     where $includes_customers and array[lower(e0.name), e0.uid, e0.svix_id] && array[lower(w.name)] offset 0)
) e
where e.name = w.name
  and (select t.removed_at is null and ($tenant is null or $tenant in (t.id, t.parent))
       from tenants t where t.id = e.tenant)
order by e.name, is_removed, e.id desc;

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
