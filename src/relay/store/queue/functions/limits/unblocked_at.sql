-- Return when the last of an endpoint's timed blocks ends: a hold, the circuit breaker or the rate limit.
--
-- The result can be in the past, or null if the endpoint was never blocked. The breaker counts only if `p_breaker` is
-- set.
create or replace function unblocked_at(e endpoints, s endpoint_state, p_breaker boolean) returns timestamptz
language sql stable as $$
    select greatest(
        s.held_until,
        case when p_breaker and s.breaker = 'open' then next_probe_at(s) when p_breaker then s.cooldown_until end,
        case when p_breaker and s.breaker = 'half_open' then s.probe_until end,
        refilled_at(e, s)
    )
$$;
