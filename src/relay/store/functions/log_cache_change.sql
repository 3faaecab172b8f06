-- Trigger: log a change to a row that gateways cache. `old` is null for an insert, and `new` for a delete.
--
-- This takes no lock, so it adds nothing to the lock order. log_cache_version gives the change its version later.
create or replace function log_cache_change() returns trigger language plpgsql as $$
declare
    activity constant text[] := '{last_event, last_duplicate, last_rejection, not_kept, rejected}';
begin
    if tg_op = 'TRUNCATE' then
        -- An extra mark makes the log inconsistent, so gateways load everything.
        insert into cache_changes (counter) values ('credentials'), ('schemas');
        return null;
    end if;
    case tg_table_name
    when 'keys' then
        if to_jsonb(old) - 'last_used_at' is distinct from to_jsonb(new) - 'last_used_at' then
            insert into cache_changes (counter, tenant, key_sha256, source_id)
            select distinct 'credentials', k.tenant, k.secret_sha256, k.source_id
            from unnest(array[old, new]) k where k.id is not null and k.revoked_at is null;
        end if;
    when 'sources' then
        if to_jsonb(old) - activity is distinct from to_jsonb(new) - activity then
            insert into cache_changes (counter, tenant, source_id)
            select distinct 'credentials', s.tenant, s.id
            from unnest(array[old, new]) s where s.id is not null and s.removed_at is null;
        end if;
    when 'secrets' then
        insert into cache_changes (counter, tenant, source_id)
        select 'credentials', s.tenant, s.id from sources s where s.secret_id = new.id
        union select 'credentials', s.tenant, s.id from sources s where s.previous_secret_id = new.id;
    when 'schemas' then
        insert into cache_changes (counter, tenant, event_type)
        values ('schemas', coalesce(new.tenant, old.tenant), coalesce(new.type, old.type));
    when 'tenants' then
        -- Gateways cache a customer only with its keys and sources, whose changes name it.
        if 'standard' in (old.kind, new.kind) or 'organization' in (old.kind, new.kind) then
            insert into cache_changes (counter, tenant) values ('credentials', coalesce(new.id, old.id));
        end if;
        if (old.strict_schemas is true) <> (new.strict_schemas is true) then
            insert into cache_changes (counter, tenant) values ('schemas', coalesce(new.id, old.id));
        end if;
    end case;
    return null;
end $$;
