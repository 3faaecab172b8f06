-- Return the limit that blocks an endpoint at `p_now`, or null if none does.
--
-- The limits are checked in order: paused or disabled, a hold such as Retry-After, the circuit breaker (if `p_breaker`
-- is set), and the rate limit. The concurrency limit is not checked here.
create or replace function blocking_limit(e endpoints, s endpoint_state, p_breaker boolean, p_now timestamptz)
returns text language sql stable as $$
    select case
        when e.status <> 'active' then 'paused'
        when s.held_until > p_now then coalesce(s.held_reason, 'retry_after')
        when p_breaker and s.breaker = 'open' and next_probe_at(s) > p_now then 'breaker'
        when p_breaker and s.breaker = 'half_open' and s.probe_until > p_now then 'breaker'
        -- 1e-9 keeps a rounding error from hiding a whole token.
        when available_tokens(e, s, p_now) + 1e-9 < needed_tokens(e, s) then 'rate_limit'
    end
$$;
