-- Return whether an endpoint's receiver may be failing only some messages: it timed out, or was reported as failing.
create or replace function fails_messages(s endpoint_state) returns boolean language sql immutable as $$
    select (is_connected(s.last_error) and s.last_error not in ('http_429', 'throttled') and not is_unsent_error(s.last_error)
            and (s.failing_reported_at >= s.failing_since or s.last_error in ('silence_timeout', 'total_timeout'))) is true
$$;
