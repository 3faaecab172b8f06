-- Return whether a claim must call choose_deliveries for an endpoint. The planner inlines this function.
create or replace function has_priorities(s endpoint_state) returns boolean language sql stable as $$
    select s.breaker <> 'closed' or s.probe_requests is not null or fails_messages(s)
           or (s.newest_first_until > now()) is true
$$;
