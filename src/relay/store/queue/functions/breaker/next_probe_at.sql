-- Return when an open circuit breaker allows its next probe.
--
-- A probe before the end of the cooldown is early, and early probes are at least five seconds apart. One needs a user's
-- request, or a new event that gets no first attempt although the breaker holds only its retries.
create or replace function next_probe_at(s endpoint_state) returns timestamptz language plpgsql stable as $$
declare
    probed_at timestamptz;
begin
    -- Dispatchers of 0.2.0 and earlier cannot claim an early probe, and the columns below may not exist yet.
    if s.cooldown_until <= now() or session_schema() < release_schema('0.3.0') then
        return s.cooldown_until;
    end if;
    probed_at := (s.probe_search).probed_early_at;
    if s.probe_requests is null then
        probed_at := greatest(probed_at, s.opened_at);
        -- Dispatchers of 0.3.0 make no first attempts. The version check ends with the support for that release.
        if is_connected(s.last_error) and session_schema() >= release_schema('0.4.0')
           or least_tried(s.endpoint_id, probed_at, 0, 1) = '{}'
           or (select e.breaker_holds = 'all' and untried_vendor_events(e, probed_at, 1) = '{}'
               from endpoints e where e.id = s.endpoint_id) then
            return s.cooldown_until;
        end if;
    end if;
    return least(s.cooldown_until, greatest(now(), probed_at + interval '5 seconds'));
end $$;
