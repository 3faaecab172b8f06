-- Return the type patterns that an endpoint matches now: none while it is disabled with `skip`, and null if it is removed.
create or replace function active_patterns(e endpoints) returns text[] language sql stable as $$
    select case when e.removed_at is not null then null
                when e.status = 'disabled' and e.when_disabled = 'skip' then '{}'
                else e.event_types end
$$;
