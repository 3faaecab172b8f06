-- Return whether a first attempt can pass an endpoint's open circuit breaker now. The planner inlines this function.
create or replace function has_first_attempts(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select s.breaker <> 'closed' and is_connected(s.last_error)
           and case when e.breaker_holds = 'retries' or s.probes_new_events then least_tried(s.endpoint_id, s.looked_from, 0, 1)
                    else untried_vendor_events(e, s.looked_from, 1) end <> '{}'
$$;
