-- Return a delivery's `nextAttempt`. A parked delivery has one only during its planned wait.
create or replace function planned_attempt(p_status delivery_status, p_due_at timestamptz, p_scheduled_for timestamptz)
returns timestamptz language sql stable as $$
    select case when p_status <> 'pending' then null
                when p_due_at <> parked_at() then p_due_at
                when p_scheduled_for > now() then p_scheduled_for end
$$;
