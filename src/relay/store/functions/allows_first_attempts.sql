-- Return whether an endpoint's circuit breaker is open, but holds only retries. The planner inlines this function.
create or replace function allows_first_attempts(e endpoints, s endpoint_state) returns boolean
language sql immutable as $$
    select s.breaker <> 'closed' and e.breaker_holds = 'retries' and is_connected(s.last_error)
$$;
