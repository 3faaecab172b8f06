-- The sources and subscriptions that the warnings about disconnected sources and endpoints compare.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: list_producers
-- parameters: tenant, limit
-- index: sources_page
-- Return a tenant's newest sources, with the options that decide their events' types and ordering keys.
-- Leave out those that accept no credential. A source without `created_since_0_5` keeps its provider's former event types.
select source_name(s.name) as name, coalesce(s.options ->> 'type_prefix', s.provider) as type_prefix, s.provider,
       s.created_since_0_5 and s.options ->> 'type_from' is null as has_new_types,
       s.provider is not null and s.options ->> 'ordering_key_from' is null as lacks_ordering_key
from sources s
where s.tenant = $1 and s.removed_at is null and (s.auth <> '{}' or s.provider is not null)
order by s.id desc limit $2;

-- name: find_producers
-- parameters: tenants, names
-- index: sources_name or sources_page
-- Return the same for named sources. A name that another tenant had first is stored as `name:tenant`.
select w.tenant, w.name, coalesce(s.options ->> 'type_prefix', s.provider) as type_prefix, s.provider,
       s.created_since_0_5 and s.options ->> 'type_from' is null as has_new_types,
       s.provider is not null and s.options ->> 'ordering_key_from' is null as lacks_ordering_key
from unnest($1::text[], $2::text[]) as w (tenant, name)
cross join lateral (
    select s.options, s.provider, s.created_since_0_5 from sources s
    where s.tenant = w.tenant and s.name in (w.name, w.name || ':' || w.tenant) and s.removed_at is null
      and (s.auth <> '{}' or s.provider is not null)
    offset 0
) s;

-- name: list_subscribers
-- parameters: tenant, limit
-- index: endpoints_page or endpoints_name
-- Choose the endpoints that have a source before the others.
select e.name, e.source, e.event_types, e.filter::text, e.channels, e.status::text as state, e.when_disabled,
       e.latest_only, e.wildcard_sources
from endpoints e
where e.tenant = $1 and e.removed_at is null
order by e.source is null, e.id desc limit $2;

-- name: list_subscribers_by_urgency
-- parameters: tenant, limit, max_subscription_bytes
-- index: endpoints_page or endpoints_name, endpoint_state_pkey
-- Return a tenant's subscriptions, up to a count and a size. Failing endpoints come first, then stopped ones.
-- Choose the endpoints that have a source before the others. `total` exceeds the number of rows if any is left out.
with chosen as materialized (
    select e.id, e.name, e.source, e.event_types, e.filter, e.channels, e.status, e.when_disabled, e.latest_only,
           e.wildcard_sources
    from endpoints e
    where e.tenant = $tenant and e.removed_at is null
    order by e.source is null, e.id desc limit $limit::bigint + 1
), sized as (
    select c.*, count(*) over () as total, row_number() over earlier as place,
           coalesce(sum(octet_length(concat(c.event_types, c.filter, c.channels))) over earlier, 0) as bytes_before
    from chosen c
    window earlier as (order by c.source is null, c.id desc rows between unbounded preceding and 1 preceding)
)
select e.id, e.total, e.name, e.source, e.event_types, e.filter::text, e.channels, e.status::text as state, e.when_disabled,
       e.latest_only, e.wildcard_sources
from sized e cross join lateral state_of(e.id) s
where e.place <= $limit and e.bytes_before < $max_subscription_bytes::bigint
order by unhealthy_since(s) is null, e.status = 'active', e.source is null, e.name;

-- name: find_operational_events
-- parameters: tenants text[]
-- index: tenants_pkey
select t.id, case when t.parent is not null then 'customer'
                  when t.kind = 'organization' or t.operational_events then 'on' else 'off' end as events
from tenants t where t.id = any ($1::text[]);

-- name: list_subscribers_with_url
-- parameters: tenant, url, limit
-- index: endpoints_page or endpoints_name
-- `url` has its credentials masked, as in the table.
select e.id, e.name, e.source, e.event_types, e.filter::text, e.channels, e.status::text as state, e.when_disabled,
       e.latest_only, e.wildcard_sources
from (select * from endpoints e0 where e0.tenant = $tenant and e0.removed_at is null and e0.url = $url offset 0) e
order by e.id desc limit $limit;
