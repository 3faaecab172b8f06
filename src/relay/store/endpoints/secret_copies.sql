-- Endpoints whose signing secret is also a vendor source's. See secret_copies.py.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter.

-- name: list_vendor_tenants
-- parameters: after_source_id, limit
-- index: sources_pkey, endpoints_page or endpoints_name
-- Return the tenants that have, or had, a vendor source in this page of sources. They must have an endpoint without
-- a source.
with page as materialized (
    select s.id, s.tenant, s.provider from sources s where s.id > $after_source_id order by s.id limit $limit
)
select (select p.id from page p order by p.id desc limit 1) as last_source, coalesce(array_agg(t.tenant), '{}') as tenants
from (select distinct p.tenant from page p where p.provider is not null) t
where exists (select from endpoints e
              where e.tenant = t.tenant and e.removed_at is null and e.source is null offset 0);

-- name: list_endpoint_secrets
-- parameters: tenant, before_id, limit
-- index: endpoints_page, secrets_pkey
-- Return a page of a tenant's endpoints with their encrypted secrets.
select e.id, e.url, e.source, e.secret_id, e.previous_secret_id,
       (select s.ciphertext from secrets s where s.id = e.secret_id),
       (select p.ciphertext from secrets p where p.id = e.previous_secret_id) as previous_ciphertext
from endpoints e where e.tenant = $tenant and e.id < $before_id and e.removed_at is null
order by e.id desc limit $limit;

-- name: get_endpoint_secrets
-- parameters: tenant, id
-- index: endpoints_pkey, secrets_pkey
-- Return an endpoint's encrypted secret, and its previous one during an overlap.
select s.id = e.secret_id as is_current, s.ciphertext, s.copied_from, s.is_customers
from endpoints e
cross join lateral (
    select * from secrets s0
    where s0.id = any (array[e.secret_id, case when e.previous_secret_expires_at > now() then e.previous_secret_id end]) offset 0
) s
where e.id = $2 and (e.tenant = $1 and e.removed_at is null) is true;

-- name: mark_secret_copy
-- parameters: secret_id, source, is_customers
-- index: secrets_pkey
update secrets s set copied_from = $source, is_customers = $is_customers
where s.id = $secret_id and s.copied_from is null;
