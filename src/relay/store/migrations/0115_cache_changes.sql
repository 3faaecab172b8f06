-- The log from which gateways update their cached credentials and schemas. Triggers write it, so older processes do too.
--
-- functions: log_cache_change, log_cache_version

select lock_alone(array['tenants'::regclass, 'versions', 'secrets', 'sources', 'keys', 'schemas']);

-- A row with a tenant names something that changed. A row without one marks a version: its `id` tells that version from
-- another with the same number, which a failover may have put in its place.
create table cache_changes (
    id uuid primary key default gen_random_uuid(),
    -- The column of `versions` that covers the change.
    counter text not null check (counter in ('credentials', 'schemas')),
    -- Null until the counter's next increment commits.
    version bigint,
    tenant text,
    key_sha256 bytea,
    source_id uuid,
    event_type text
);

create index cache_changes_version on cache_changes (counter, version, tenant);

create constraint trigger versions_credentials_logged after update on versions initially deferred for each row
when (new.credentials <> old.credentials) execute function log_cache_version('credentials');

create constraint trigger versions_schemas_logged after update on versions initially deferred for each row
when (new.schemas <> old.schemas) execute function log_cache_version('schemas');

create trigger keys_logged after insert or update or delete on keys for each row execute function log_cache_change();

create trigger sources_logged after insert or update or delete on sources for each row
execute function log_cache_change();

create trigger secrets_logged after update of ciphertext on secrets for each row execute function log_cache_change();

create trigger schemas_logged after insert or update or delete on schemas for each row
execute function log_cache_change();

create trigger tenants_logged after insert or update or delete on tenants for each row
execute function log_cache_change();

create trigger keys_truncated after truncate on keys execute function log_cache_change();
create trigger sources_truncated after truncate on sources execute function log_cache_change();
create trigger schemas_truncated after truncate on schemas execute function log_cache_change();
