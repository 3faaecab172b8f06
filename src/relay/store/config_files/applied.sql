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

-- name: is_first_or_applied_secret
-- parameters: owner_id, field
-- index: endpoints_pkey, sources_pkey, secrets_pkey
-- Return whether the field's current value was stored in the transaction that created its owner, or by an apply.
with owner as materialized (
    select s.created_at, s.secret_id from sources s where s.id = $owner_id
    union all
    select e.created_at,
           case $field::text
               when 'secret' then e.secret_id
               when 'transformation' then (select t.secret_id from transformations t
                                           where t.endpoint_id = e.id and t.revision = e.transformation_revision)
               else e.config_secret_id
           end
    from endpoints e where e.id = $owner_id
)
select (select k.created_at = o.created_at or $field = any (k.applied_fields) from secrets k where k.id = o.secret_id)
from owner o;
