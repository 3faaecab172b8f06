-- Endpoints that an earlier release wrote. See older_links.py.

-- name: list_unchecked_links
-- parameters: after source id, limit
-- index: sources_pkey, endpoints_page or endpoints_name
-- Return the unchecked endpoints of the tenants that have, or had, a vendor source in this page of sources.
with page as materialized (
    select s.id, s.tenant, s.provider from sources s where s.id > $1 order by s.id limit $2
)
select (select p.id from page p order by p.id desc limit 1) as last_source,
       coalesce(array_agg(t.tenant), '{}') as tenants, coalesce(array_agg(e.id), '{}') as endpoints
from (select distinct p.tenant from page p where p.provider is not null) t
cross join lateral (
    select e0.id from endpoints e0 where e0.tenant = t.tenant and e0.removed_at is null and not e0.is_link_checked offset 0
) e;

-- name: set_checked_link
-- parameters: tenant, id, source, sign as vendor
-- index: endpoints_page
update endpoints e
set source = $3, sign_as_vendor = $4, is_link_checked = true,
    revision = e.revision + ((e.source, e.sign_as_vendor) is distinct from ($3::text, $4::boolean))::integer
where e.tenant = $1 and e.id = $2 and e.removed_at is null;
