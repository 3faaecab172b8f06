-- Return whether a response should refresh an endpoint's `answered_at`. To limit writes, it must be a minute old.
create or replace function is_last_response_stale(s endpoint_state, p_now timestamptz) returns boolean
language sql stable as $$
    select s.answered_at is null or s.answered_at < p_now - interval '1 minute'
$$;
