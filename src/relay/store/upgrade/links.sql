-- Endpoints that have not been checked for a link to a source. See links.py.
-- Idioms (docs/internals/sql.md): batch lookup, unmerged query, hidden filter.

-- name: list_link_checks
-- parameters: after_id, limit
-- index: endpoints_pkey
select e.id, e.tenant, e.name, e.is_link_checked from endpoints e where e.id > $after_id order by e.id limit $limit;

-- name: mark_plain_endpoints
-- parameters: ids uuid[]
-- index: endpoints_pkey
-- Mark the endpoints that can imply no link as checked, and return them. Skip those that are being changed.
update endpoints e set is_link_checked = true
where e.id = any (array(
    select plain.id from unnest($1::uuid[]) as w (id)
    cross join lateral (
        select e0.id from endpoints e0
        where e0.id = w.id
          and (e0.removed_at is not null
               or not e0.metadata ? 'relay.secret_from'
                  and not exists (select from sources s
                                  where s.tenant = e0.tenant and s.removed_at is null and s.provider is not null offset 0))
        for no key update skip locked
    ) plain))
returning e.id;

-- name: mark_link_checked
-- parameters: id
-- index: endpoints_pkey
update endpoints e set is_link_checked = true where e.id = $1;

-- name: set_checked_link
-- parameters: tenant, id, source, sign_as_vendor, new_filter or null
-- index: endpoints_pkey
-- Store the source that the check found for an endpoint. The revision rises only with a new link or filter.
-- If this turns on `sign_as_vendor`, `omits_vendor_query` keeps the vendor's query string off the URL, as before.
-- An endpoint that already signs as its vendor keeps its value.
update endpoints e
set source = $source, sign_as_vendor = $sign_as_vendor, filter = coalesce($new_filter::text::jsonb, e.filter),
    is_link_checked = true,
    wildcard_sources = case when $source::text is null then e.wildcard_sources else '{}' end,
    omits_vendor_query = $sign_as_vendor and (e.omits_vendor_query or not e.sign_as_vendor),
    revision = e.revision + ((e.source, e.sign_as_vendor) is distinct from ($source::text, $sign_as_vendor::boolean)
                             or $new_filter is not null)::integer
where e.id = $id and (e.tenant = $tenant and e.removed_at is null) is true;
