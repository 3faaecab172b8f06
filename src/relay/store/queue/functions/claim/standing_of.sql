-- Return an endpoint's standing, as in relay.domain.delivery.shares: 0 (responsive), 1 (untested) or 2 (failing).
create or replace function standing_of(s endpoint_state, p_breaker boolean) returns integer language sql stable as $$
    select case when not is_suspect(s, p_breaker, now()) then 0 when is_healthy(s) then 1 else 2 end
$$;
