-- Return the time from which the lag of a pending delivery counts. A blocked delivery counts as due once the block ends.
create or replace function lag_since(e endpoints, s endpoint_state, p_due timestamptz) returns timestamptz
language sql stable as $$
    select greatest(p_due, unblocked_at(e, s, true), s.full_at)
$$;
