-- Fail if this session's release is fenced out. Otherwise, keep the fence from rising while the session has plans.
create or replace function admit_older_session() returns void language plpgsql as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    own_schema constant integer := session_schema();
    route text := nullif(current_setting('relay.route', true), '');
begin
    perform pg_advisory_xact_lock_shared(schema_lock, own_schema);
    if own_schema < (select f.oldest_schema from upgrade_fence f) then
        -- Every release treats this code as a database outage: a gateway returns 503, and a dispatcher tries again.
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = 'a feature is in use that this version of Relay does not support: upgrade this process';
    end if;
    if route is null then
        -- Through a pooler, Relay sends its settings with each transaction. The view is slow, so remember the result.
        select case s.source when 'session' then 'pooled' else 'direct' end into route
        from pg_settings s where s.name = 'idle_in_transaction_session_timeout';
        perform set_config('relay.route', route, route = 'pooled');
    end if;
    -- A pooler's session outlives the process, and Relay prepares no statements in it.
    if route = 'direct' then
        perform pg_advisory_lock_shared(schema_lock, own_schema);
    end if;
end $$;
