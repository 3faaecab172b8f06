-- Return whether an endpoint is suspect, which limits it to one delivery per claim.
--
-- It is suspect if its last attempt failed, if `answered_at` is over ten minutes old, or if `p_breaker` is set and its
-- circuit breaker is not closed. A response refreshes `answered_at`, and so does claim_unblocked for an endpoint that is
-- not suspect.
create or replace function is_suspect(s endpoint_state, p_breaker boolean, p_now timestamptz) returns boolean
language sql stable as $$
    select s.answered_at is null or s.answered_at < p_now - interval '10 minutes'
        or (p_breaker and s.breaker <> 'closed')
$$;
