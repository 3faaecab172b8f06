-- The conversion of endpoints whose credentials are stored in plain text.

-- name: has_unmasked_endpoints
-- parameters:
-- index:
select exists (select from endpoints e where not e.is_masked);

-- name: has_sessions_without_masking
-- parameters:
-- index:
-- A process starts only on the schema of its own version, so one that connected before the migration is older.
-- PostgreSQL hides the start time of another role's session, so such a session counts as older too.
select exists (
    select from pg_stat_activity a
    where a.datname = current_database()
      and (a.application_name like 'relay gateway%' or a.application_name like 'relay dispatcher%')
      and coalesce(a.backend_start, '-infinity')
          < (select m.applied_at from schema_migrations m where m.name like '%endpoint_options')
);

-- name: lock_unmasked_endpoints
-- parameters: limit
-- index:
select e.* from endpoints e where not e.is_masked order by e.id limit $1 for no key update skip locked;

-- name: mask_endpoint
-- parameters: id, masked config as JSON, config secret id
-- index: endpoints_pkey
update endpoints e
set url = c.url, headers = c.headers, config_secret_id = $3, is_masked = true
from jsonb_populate_record(null::endpoints, $2::text::jsonb) c
where e.id = $1;
