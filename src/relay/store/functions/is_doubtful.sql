-- Return whether an endpoint is suspect, which limits it to one delivery per claim.
--
-- It is suspect if its last attempt failed, if it has not responded in the last ten minutes, or if `p_breaker` is set
-- and its circuit breaker is not closed.
create or replace function is_doubtful(s endpoint_state, p_breaker boolean, p_now timestamptz) returns boolean
language sql stable as $$
    select s.answered_at is null or s.answered_at < p_now - interval '10 minutes'
        or (p_breaker and s.breaker <> 'closed')
$$;
