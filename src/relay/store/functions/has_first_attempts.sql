-- Return whether a first attempt can pass an endpoint's open circuit breaker now. The planner inlines this function.
create or replace function has_first_attempts(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select allows_first_attempts(e, s) and least_tried(s.endpoint_id, s.looked_from, 0, 1) <> '{}'
$$;
