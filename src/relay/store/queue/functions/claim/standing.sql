-- Return an endpoint's standing, as in relay.domain.delivery.shares: 0 (responsive), 1 (untested) or 2 (failing).
create or replace function standing_of(s endpoint_state, p_breaker boolean) returns integer language sql stable as $$
    select case when not is_suspect(s, p_breaker, now()) then 0 when is_healthy(s) then 1 else 2 end
$$;

-- Return whether an endpoint is suspect, which limits it to one delivery per claim.
--
-- It is suspect if its last attempt failed, if `answered_at` is over ten minutes old, or if `p_breaker` is set and its
-- circuit breaker is not closed.
create or replace function is_suspect(s endpoint_state, p_breaker boolean, p_now timestamptz) returns boolean
language sql stable as $$
    select s.answered_at is null or s.answered_at < p_now - interval '10 minutes'
        or (p_breaker and s.breaker <> 'closed')
$$;

-- Return whether an endpoint's new deliveries may be sent before responses have raised its concurrency limit.
--
-- It needs `adaptive_concurrency`, no failure since its last success, and no 429 in the last five minutes.
create or replace function starts_from_demand(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select e.adaptive_concurrency and is_healthy(s) and (s.held_until > now() - interval '5 minutes') is not true
$$;
