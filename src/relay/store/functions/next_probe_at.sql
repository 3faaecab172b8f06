-- Return when an open circuit breaker allows its next probe.
--
-- A probe before the end of the cooldown is early, and early probes are at least five seconds apart. One needs either
-- a user's request, or `probes_new_events` and an untried delivery that became due in the last minute.
create or replace function next_probe_at(s endpoint_state) returns timestamptz language plpgsql stable as $$
declare
    spacing constant interval := '5 seconds';
    allowed_at timestamptz;
begin
    -- Older dispatchers cannot claim an early probe, and the columns below may not exist yet.
    if s.cooldown_until <= now() or session_schema() < release_schema('0.3.0') then
        return s.cooldown_until;
    end if;
    allowed_at := greatest(now(), (s.probe_search).probed_early_at + spacing);
    if s.probe_requests is not null then
        return least(s.cooldown_until, allowed_at);
    elsif s.probes_new_events and exists (select from newest_untried(s.endpoint_id, now() - interval '1 minute', 1)) then
        return least(s.cooldown_until, greatest(allowed_at, case when s.trips = 1 then s.opened_at + spacing end));
    end if;
    return s.cooldown_until;
end $$;
