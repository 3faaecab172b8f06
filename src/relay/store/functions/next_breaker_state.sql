-- Return an endpoint's state after applying one attempt to its circuit breaker.
--
-- `p_responded` is true for a success, false for a failure, and null for a result that says nothing about the endpoint.
-- A closed breaker opens after `p_threshold` consecutive failures, and ignores attempts that began before it last
-- opened. An open breaker ignores all attempts. A half-open breaker reacts only to its probe: success closes it,
-- failure reopens it, and null allows another probe immediately. The cooldown doubles with each consecutive trip, up to
-- `p_max_cooldown` seconds. An early probe, which began during the cooldown, leaves the cooldown as it is if it fails.
--
-- This mirrors tests/support/models/circuit_breaker.py.
create or replace function next_breaker_state(
    s endpoint_state, p_token uuid, p_started_at timestamptz, p_responded boolean, p_threshold integer,
    p_cooldown double precision, p_max_cooldown double precision, p_now timestamptz
) returns endpoint_state language plpgsql immutable as $$
begin
    if s.breaker = 'half_open' then
        if s.probe_token is distinct from p_token then
            return s;
        end if;
        s.probe_token := null;
        s.probe_until := null;
        if p_responded is null or not p_responded and p_started_at < s.cooldown_until then
            s.breaker := 'open';
            s.cooldown_until := greatest(s.cooldown_until, p_now);
            return s;
        elsif p_responded then
            s.breaker := 'closed';
            s.cooldown_until := p_now;
            s.failures := 0;
            s.trips := 0;
            return s;
        end if;
    elsif s.breaker = 'open' or p_responded is null or p_started_at < s.opened_at then
        return s;
    elsif p_responded then
        s.failures := 0;
        s.trips := 0;
        return s;
    elsif s.failures + 1 < p_threshold then
        s.failures := s.failures + 1;
        return s;
    end if;
    s.breaker := 'open';
    s.failures := 0;
    s.trips := s.trips + 1;
    s.opened_at := p_now;
    s.cooldown_until := p_now
        + least(p_cooldown * 2.0::double precision ^ least(s.trips - 1, 1000), p_max_cooldown) * interval '1 second';
    return s;
end $$;
