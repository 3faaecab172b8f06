-- The circuit breaker's state machine. Each function returns the endpoint's new state, and writes nothing.
--
-- The claim makes an open breaker `half_open` when it sends a probe: see probe.sql.
-- tests/support/models/circuit_breaker.py mirrors these rules.

-- Apply one attempt's signal. A response closes the breaker, and `threshold` consecutive failures open it.
-- After that, only a probe's failure counts.
create or replace function advance_breaker(
    s endpoint_state, p_token uuid, p_claimed_at timestamptz, p_signal breaker_signal, p_policy breaker_policy,
    p_now timestamptz
) returns endpoint_state language plpgsql immutable as $$
begin
    if s.breaker = 'half_open' and s.probe_token = p_token then
        return breaker_after_probe(s, p_claimed_at, p_signal, p_policy, p_now);
    elsif p_claimed_at < s.opened_at then
        return s;  -- The request began before the breaker last opened.
    elsif p_signal = 'responded' then
        return close_breaker(s, p_now);
    elsif p_signal = 'failed' and s.breaker = 'closed' then
        s.failures := s.failures + 1;
        if s.failures >= p_policy.threshold then
            return trip_breaker(s, p_policy, p_now);
        end if;
    end if;
    return s;
end $$;

-- Apply a probe's result. A response closes the breaker, and a failure starts a longer cooldown.
--
-- The cooldown stays as it is if the probe proved nothing, or if it was early: it began during the cooldown.
create or replace function breaker_after_probe(
    s endpoint_state, p_claimed_at timestamptz, p_signal breaker_signal, p_policy breaker_policy, p_now timestamptz
) returns endpoint_state language plpgsql immutable as $$
declare
    is_early constant boolean := coalesce(p_claimed_at < s.cooldown_until, false);
    -- Exempt probes, such as many failing tests, must not follow each other without a pause.
    pause_seconds constant double precision := case when p_signal = 'exempt' then least(p_policy.cooldown_seconds, 5) else 0 end;
begin
    if p_signal = 'responded' then
        return close_breaker(s, p_now);
    elsif p_signal = 'failed' and not is_early then
        return trip_breaker(s, p_policy, p_now);
    end if;
    s.breaker := 'open';
    s.cooldown_until := greatest(s.cooldown_until, p_now + pause_seconds * interval '1 second');
    s.probe_token := null;
    s.probe_until := null;
    return s;
end $$;

-- Close the breaker, and forget its failures.
create or replace function close_breaker(s endpoint_state, p_now timestamptz) returns endpoint_state
language plpgsql immutable as $$
begin
    if s.breaker <> 'closed' then
        s.cooldown_until := p_now;
    end if;
    s.breaker := 'closed';
    s.failures := 0;
    s.trips := 0;
    s.probe_token := null;
    s.probe_until := null;
    return s;
end $$;

-- Open the breaker, and start a cooldown.
create or replace function trip_breaker(s endpoint_state, p_policy breaker_policy, p_now timestamptz)
returns endpoint_state language plpgsql immutable as $$
begin
    s.breaker := 'open';
    s.failures := 0;
    s.trips := s.trips + 1;
    s.opened_at := p_now;
    s.cooldown_until := p_now + breaker_cooldown(s.trips, p_policy) * interval '1 second';
    s.probe_token := null;
    s.probe_until := null;
    return s;
end $$;

-- Return the cooldown in seconds after `p_trips` consecutive trips. Each doubles it, up to the policy's maximum.
create or replace function breaker_cooldown(p_trips integer, p_policy breaker_policy) returns double precision
language sql immutable as $$
    -- The exponent is capped, so that the power cannot overflow.
    select least(p_policy.cooldown_seconds * 2.0::double precision ^ least(p_trips - 1, 100), p_policy.max_cooldown_seconds)
$$;
