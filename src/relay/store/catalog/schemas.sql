-- Event types and their schemas.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: insert_schema
-- parameters: tenant, type, version, schema, max
-- index: schemas_pkey
-- Add a version of an event type's schema.
-- Return no row if the version exists or the tenant has reached the limit.
insert into schemas (tenant, type, version, schema)
select $tenant, $type, $version, $schema where (select count(*) from schemas s where s.tenant = $tenant) < $max::integer
on conflict (tenant, type, version) do nothing
returning created_at;

-- name: bump_schemas
-- parameters:
-- index: versions_pkey
-- Invalidate every gateway's snapshot at commit.
update versions set schemas = schemas + 1;

-- name: read_schema
-- parameters: tenant, type, version
-- index: schemas_pkey
select s.schema as text, s.created_at, s.withdrawn_at from schemas s
where s.tenant = $tenant and s.type = $type and s.version = $version;

-- name: read_inherited_schema
-- parameters: tenant, type, version
-- index: schemas_pkey
-- Return an active version of a schema: the tenant's own or, if it has none for the type, its organization's.
select s.schema as text, s.created_at, s.withdrawn_at from schemas s
where s.tenant = schema_owner($tenant, $type) and s.type = $type and s.version = $version and s.withdrawn_at is null;

-- name: withdraw_schema
-- parameters: tenant, type, version
-- index: schemas_pkey
update schemas s set withdrawn_at = now()
where s.tenant = $tenant and s.type = $type and s.version = $version and s.withdrawn_at is null
returning s.version;

-- name: restore_schema
-- parameters: tenant, type, version
-- index: schemas_pkey
-- Make a withdrawn schema version active again.
-- To guess an older event's pin, a preview relies on the version having been active ever since `created_at`.
update schemas s set withdrawn_at = null, created_at = now()
where s.tenant = $tenant and s.type = $type and s.version = $version and s.withdrawn_at is not null
returning s.schema as text, s.created_at, s.withdrawn_at;

-- name: count_schemas
-- parameters: tenant
-- index: schemas_pkey
select count(*) from schemas s where s.tenant = $1;

-- name: list_schemas
-- parameters: tenant, after_type, after_version, exact_type, type_wildcard, limit
-- index: schemas_pkey, tenants_pkey
-- Return a page of a tenant's active schemas, by type and version.
-- A customer's list includes the schemas that it inherits.
select s.type, s.version, octet_length(s.schema) as size, sha256(s.schema) as sha256, s.created_at
from tenants t
cross join lateral unnest(array[t.id, t.parent]) as o (tenant)
cross join lateral (
    select c.type, c.version, c.schema, c.created_at from schemas c
    where c.tenant = o.tenant and (c.type, c.version) > ($after_type, $after_version::integer)
      and ($exact_type::text is null or c.type = $exact_type)
      and ($type_wildcard::text is null or c.type like $type_wildcard)
      and (c.tenant = $tenant or c.tenant = schema_owner($tenant, c.type))
      and c.withdrawn_at is null
    order by c.type, c.version limit $limit
) s
where t.id = $tenant
order by s.type, s.version limit $limit;

-- name: load_catalog
-- parameters: known version, its mark
-- index: versions_pkey, schemas_pkey
-- Return what a gateway needs to update its copy of the schema catalog: the strict tenants and each type's versions.
-- Return the changes since the given version, or the whole catalog if the log is incomplete. Null removes an entry.
with log as materialized (
    select v.schemas, cache_changes_since('schemas', $1, $2, v.schemas) as changes from versions v
), changed as materialized (
    select distinct c.tenant, c.event_type from log l cross join unnest(l.changes) c
), all_types as (
    select s.tenant, s.type, array_agg(s.version order by s.version) as versions from schemas s
    where s.withdrawn_at is null
    group by s.tenant, s.type
), changed_types as (
    select c.tenant, c.event_type as type,
           (select array_agg(s.version order by s.version) from schemas s
            where s.tenant = c.tenant and s.type = c.event_type collate "C" and s.withdrawn_at is null) as versions
    from changed c where c.event_type is not null
), changed_tenants as (
    select c.tenant, (select nullif(t.strict_schemas, false) from tenants t where t.id = c.tenant) as is_strict
    from changed c where c.event_type is null
)
select l.schemas, cache_mark('schemas', l.schemas) as mark, l.changes is null as is_whole,
       case when l.changes is null
            then (select jsonb_object_agg(t.id, true) from tenants t where t.strict_schemas)
            else (select jsonb_object_agg(t.tenant, t.is_strict) from changed_tenants t)
       end::text as strict,
       case when l.changes is null
            then (select jsonb_agg(jsonb_build_array(t.tenant, t.type, t.versions)) from all_types t)
            else (select jsonb_agg(jsonb_build_array(t.tenant, t.type, t.versions)) from changed_types t)
       end::text as types
from log l;

-- name: allowed_types
-- parameters: tenant, name
-- index: sources_name or sources_page
select s.event_types from sources s
where s.tenant = $tenant and s.name in ($name, $name || ':' || $tenant) and s.removed_at is null;

-- name: check_before_rejecting
-- parameters: tenant, source, key (null: none)
-- index: idempotency_keys_pkey
-- Return the catalog version and whether the idempotency key is in use. A key that is about to expire counts as unused,
-- because it must still exist when the append runs.
select v.schemas,
       exists (select from idempotency_keys k
               where k.tenant = $tenant and k.source = $source and k.key = $key
                 and k.expires_at > now() + interval '1 minute') as taken
from versions v;

-- name: record_revoked_key
-- parameters: tenant, producer, key_name
-- index:
update producer_errors p set revoked_key = $key_name
where p.tenant = $tenant and p.producer = $producer and p.cause = 'auth_failed';

-- name: record_producer_errors
-- parameters: tenants text[], producers text[], causes text[], event_types text[], counts bigint[]
-- index:
-- Count rejected events by producer, cause and event type.
select record_producer_errors(e.tenant, e.producer, e.cause, e.event_type, e.events)
from unnest($tenants::text[], $producers::text[], $causes::text[], $event_types::text[], $counts::bigint[])
     as e (tenant, producer, cause, event_type, events);
