-- Return since when an endpoint's health is `failing`, or null if it is not.
--
-- An endpoint is failing from a failed attempt until its next success, and while its circuit breaker is not closed.
-- A failure from before the upgrade that added `first_failed_at` has only `failing_since`.
create or replace function unhealthy_since(s endpoint_state) returns timestamptz language sql immutable as $$
    select least(s.first_failed_at, s.failing_since, case when s.breaker <> 'closed' then s.opened_at end)
$$;
