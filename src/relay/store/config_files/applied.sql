-- The fields and secrets that the last applies set.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: get_applied_settings
-- parameters: tenant
-- index: tenants_pkey
select t.applied_fields from tenants t where t.id = $1;

-- name: list_applied_source_fields
-- parameters: tenant
-- index: sources_page
select source_name(s.name) as name, s.applied_fields from sources s
where s.tenant = $1 and s.removed_at is null and s.applied_fields <> '{}';

-- name: get_applied_secrets
-- parameters: source or endpoint id
-- index: secrets_pkey
select applied_secrets_id($1) as id, (select s.ciphertext from secrets s where s.id = applied_secrets_id($1));

-- name: set_applied_settings
-- parameters: tenant, fields text[]
-- index: tenants_pkey
update tenants t set applied_fields = $2 where t.id = $1;

-- name: set_applied_source_fields
-- parameters: tenant, name, fields text[]
-- index: sources_name or sources_page
-- Lock the source, and return its ID. Null keeps its fields.
update sources s set applied_fields = coalesce($fields, s.applied_fields)
where s.tenant = $tenant and s.name in ($name, $name || ':' || $tenant) and s.removed_at is null
returning s.id;

-- name: set_applied_endpoint_fields
-- parameters: tenant, name, fields text[]
-- index: endpoints_name or endpoints_every_name or endpoints_page
-- Lock the endpoint, and return its ID. Null keeps its fields.
update endpoints e set applied_fields = coalesce($fields, e.applied_fields)
where e.tenant = $tenant and e.name = $name and e.removed_at is null
returning e.id;

-- name: list_last_changes
-- parameters: tenant, window
-- index: audit_page
-- Scan the newest audit entries, and return whether an apply made the last change of each resource's field.
-- Every row has `since`, which is null unless older entries may exist. Without changes, one row has only that.
with scanned as materialized (
    select a.id, a.at, a.subject, a.action, a.changes, a.details from audit a
    where a.tenant = $tenant order by a.at desc, a.id desc limit $window::bigint
), scan_end as (
    select case when count(*) = $window::bigint then min(s.at) end as since from scanned s
), latest as (
    select distinct on (s.subject, changed.field)
           s.subject, changed.field, s.details ->> 'via' is not distinct from 'apply' as is_by_apply
    from scanned s
    cross join lateral (
        select c ->> 'field' from jsonb_array_elements(s.changes) c
        union all
        select 'secret'
        where s.action in ('source.rotate', 'endpoint.rotate_secret') or s.details @> '{"new_secret": true}'
    ) changed (field)
    order by s.subject, changed.field, s.at desc, s.id desc
)
select e.since, l.subject, l.field, l.is_by_apply from scan_end e left join latest l on true;
