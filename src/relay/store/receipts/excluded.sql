-- The endpoints that have no delivery of an event.

-- name: excluded_endpoints
-- parameters: tenant, omitted_endpoints uuid[], committed_at, patterns text[], source, name, id, limit
-- index: endpoints_page or endpoints_pkey
-- Return each such endpoint's subscription, and when it was created and last changed.
-- The nearest misses come first, so that the limit cuts the endpoints that plainly do not want the event.
-- A name or an id selects one endpoint.
select e.id, e.name, e.event_types, e.filter::text, e.channels, e.source, e.wildcard_sources,
       skips(e) as is_skipping,
       array(select tstzrange(p.disabled_at, greatest(p.disabled_at, coalesce(p.enabled_at, clock_timestamp())), '[]')
             from disabled_periods p
             where p.endpoint_id = e.id and p.skips and p.disabled_at <= $committed_at::timestamptz
             order by p.disabled_at desc limit 100) as skipping_periods,
       e.created_at, e.updated_at, count(*) over () as total
from endpoints e
where e.tenant = $tenant and e.removed_at is null and e.id <> all ($omitted_endpoints::uuid[])
  and ($name::text is null or e.name = $name or e.id = $id::uuid)
order by not (e.event_types && $patterns::text[] and coalesce(e.source, $source) = $source),
         e.created_at > $committed_at, e.name
limit $limit;
