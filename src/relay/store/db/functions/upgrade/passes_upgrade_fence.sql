-- Return true, or fail if this session belongs to a gateway or dispatcher that is fenced out. See db/upgrade_gate.py.
--
-- Each table has a statistics object on this expression. The function is declared immutable so that PostgreSQL calls
-- it whenever it plans a query on the table, and never while it runs a cached plan.
create or replace function passes_upgrade_fence() returns boolean language plpgsql immutable as $$
declare
    name constant text := current_setting('application_name');
begin
    if name not like 'relay gateway%' and name not like 'relay dispatcher%' then
        -- Some poolers replace the name, so recognize the settings that every release sends. A person may copy
        -- those to reproduce a plan.
        if name like 'relay%' or name in ('', 'psql') or current_setting('plan_cache_mode') <> 'force_generic_plan'
           or current_setting('enable_seqscan') <> 'off' or current_setting('idle_in_transaction_session_timeout') <> '10s'
        then
            return true;
        end if;
    end if;
    -- ANALYZE calls this function without Relay's search path.
    if to_regclass('upgrade_fence') is null then
        return true;
    end if;
    if session_schema() < release_schema('0.15.0') then
        perform admit_older_session();
    end if;
    return true;
end $$;
