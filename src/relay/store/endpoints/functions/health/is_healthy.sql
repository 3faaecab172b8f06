-- Return whether an endpoint has no failures on record, so that a success changes nothing in its state.
create or replace function is_healthy(s endpoint_state) returns boolean language sql immutable as $$
    select s.breaker = 'closed' and s.failures = 0 and s.failing_since is null and s.failing_reported_at is null
           and s.first_failed_at is null
$$;
