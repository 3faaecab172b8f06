-- Return a delivery's `nextAttempt`. A parked delivery has one only during its planned wait.
create or replace function planned_attempt(p_status delivery_status, p_due_at timestamptz, p_scheduled_for timestamptz)
returns timestamptz language sql stable as $$
    select case when p_status <> 'pending' then null
                when p_due_at <> parked_at() then p_due_at
                when p_scheduled_for > now() then p_scheduled_for end
$$;

-- Return when the endpoint's rate limit allows a planned attempt, or null if that is unknown.
create or replace function after_rate_limit(p_endpoint uuid, p_planned timestamptz) returns timestamptz
language sql stable strict as $$
    select greatest(p_planned, refilled_at(e, s)) from endpoints e, state_of(p_endpoint) s
    where e.id = p_endpoint and not is_behind_backlog(p_endpoint, p_planned)
$$;
