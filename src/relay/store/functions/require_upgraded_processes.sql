-- Reject turning on a feature while a process from before `p_schema` is connected. The API returns 409.
create or replace function require_upgraded_processes(p_schema integer, p_feature text) returns void
language plpgsql as $$
begin
    -- A process cannot be older than the version that this database served before it got the gate.
    if p_schema > (select number from unannounced_schema) and oldest_running_schema() < p_schema then
        raise exception using errcode = 'RL409', message = format(
            'An older version of Relay is still running, and it does not support %s. '
            'Try again after all gateways and dispatchers are upgraded.', p_feature);
    end if;
end $$;
