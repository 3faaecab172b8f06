-- Derive an endpoint's `status_cause` and a period's `turned_off_at` from the writes of 0.12.0, which sets neither.
-- Remove in 0.14.0.

-- Return why an endpoint with this `status_reason` was disabled. Any reason but these describes a response, such as 410.
create or replace function disabling_cause(p_reason text) returns text language sql immutable as $$
    select case when p_reason in ('a user requested it', 'it was created in this state',
                                  'it was deleted or disabled in Svix') then 'manual'
                when starts_with(p_reason, 'every attempt failed for ') then 'failing'
                else 'gone' end
$$;

create or replace function stop_cause_of_older_release(p_status endpoint_status, p_reason text) returns text
language sql immutable as $$
    select case when p_status = 'active' then null
                when p_reason = 'it was created in this state' then 'creation'
                when p_reason in ('its import from Svix is incomplete', 'it was deleted or disabled in Svix') then 'import'
                when p_status = 'disabled' then disabling_cause(p_reason)
                when p_reason is null then 'manual'
                when p_reason = 'canceling excluded events; it resumes by itself' then 'canceling'
                else 'upgrade' end
$$;

-- Trigger: set the cause of an endpoint whose state changed without it.
create or replace function derive_stop_cause() returns trigger language plpgsql as $$ begin
    if new.status_cause is not distinct from old.status_cause then
        new.status_cause := stop_cause_of_older_release(new.status, new.status_reason);
    end if;
    return new;
end $$;

-- Trigger: record that a user disabled an endpoint, or confirmed Relay's disabling.
create or replace function derive_turning_off() returns trigger language plpgsql as $$ begin
    if (select e.status_cause = 'paused' from endpoints e where e.id = new.endpoint_id) then
        return new;  -- This version sets `is_confirmed` for a pause too.
    end if;
    if new.skips then
        new.turned_off_at := clock_timestamp();
    end if;
    if new.is_confirmed then
        update endpoints e set status_cause = 'manual'
        where e.id = new.endpoint_id and e.status = 'disabled' and coalesce(e.status_cause in ('failing', 'gone'), true);
    end if;
    return new;
end $$;
