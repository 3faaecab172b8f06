-- Return the start of an endpoint's failure period, or null if Relay has sent nothing in it. See track_endpoint_health.
create or replace function receiver_failing_since(s endpoint_state) returns timestamptz language sql immutable as $$
    select case when s.last_failed_at is not null or not is_unsent_error(s.last_error)
                then s.failing_since end
$$;
