-- Return about when an endpoint last accepted an event. A success at a healthy endpoint refreshes only `answered_at`.
create or replace function latest_success(s endpoint_state) returns timestamptz language sql immutable as $$
    select greatest(s.last_success_at, case when is_healthy(s) then s.answered_at end)
$$;

-- Return whether an endpoint has recently accepted an event. The period is long enough for an hourly quota.
create or replace function has_recent_success(p_endpoint uuid) returns boolean language plpgsql stable as $$ begin
    return (select latest_success(s) > now() - interval '2 hours' from state_of(p_endpoint) s) is true;
end $$;
