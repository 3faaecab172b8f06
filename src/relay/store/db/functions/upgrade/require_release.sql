-- Fence out the releases before `p_release`. If one of their processes is connected, fail instead: the API returns 409.
create or replace function require_release(p_release text, p_feature text) returns void language plpgsql as $$
begin
    if oldest_running_schema() < release_schema(p_release) or not raise_upgrade_fence(p_release) then
        raise exception using errcode = 'RL409', message = format(
            'An older version of Relay is still running, and it does not support %s. '
            'Try again after all gateways and dispatchers are upgraded.', p_feature);
    end if;
end $$;
