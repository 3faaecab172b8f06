-- Return an endpoint's state after applying one attempt to its circuit breaker.
--
-- `p_responded` is true for a success, false for a failure, and null for a result that says nothing about the endpoint.
-- Attempts that began before the breaker last opened are ignored. Any other success closes it, and `p_threshold`
-- consecutive failures open it. After that, only a probe's failure counts. It doubles the cooldown, up to
-- `p_max_cooldown` seconds, unless the probe was early: it began during the cooldown.
--
-- This mirrors tests/support/models/circuit_breaker.py.
create or replace function next_breaker_state(
    s endpoint_state, p_token uuid, p_started_at timestamptz, p_responded boolean, p_threshold integer,
    p_cooldown double precision, p_max_cooldown double precision, p_now timestamptz
) returns endpoint_state language plpgsql immutable as $$
declare
    is_probe constant boolean := s.breaker = 'half_open' and s.probe_token is not distinct from p_token;
begin
    if not is_probe and (p_responded is null or p_started_at < s.opened_at or not p_responded and s.breaker <> 'closed') then
        return s;
    end if;
    s.probe_token := null;
    s.probe_until := null;
    if p_responded then
        s.cooldown_until := case when s.breaker = 'closed' then s.cooldown_until else p_now end;
        s.breaker := 'closed';
        s.failures := 0;
        s.trips := 0;
        return s;
    elsif is_probe and (p_responded is null or p_started_at < s.cooldown_until) then
        s.breaker := 'open';
        s.cooldown_until := greatest(s.cooldown_until, p_now);
        return s;
    elsif not is_probe and s.failures + 1 < p_threshold then
        s.failures := s.failures + 1;
        return s;
    end if;
    s.breaker := 'open';
    s.failures := 0;
    s.trips := s.trips + 1;
    s.opened_at := p_now;
    s.cooldown_until := p_now
        -- A larger exponent would overflow.
        + least(p_cooldown * 2.0::double precision ^ least(s.trips - 1, 1000), p_max_cooldown) * interval '1 second';
    return s;
end $$;
