-- Return whether an endpoint's circuit breaker is open, but holds only a delivery's retries. The planner inlines this
-- function.
create or replace function allows_first_attempts(e endpoints, s endpoint_state, p_delivery uuid) returns boolean
language sql stable as $$
    select s.breaker <> 'closed' and is_connected(s.last_error) and (s.probes_new_events or holds_only_retries(e, p_delivery))
$$;
