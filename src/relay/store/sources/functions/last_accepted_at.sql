-- Return when a vendor source last accepted an event or a duplicate, or null if it never has.
create or replace function last_accepted_at(s sources) returns timestamptz language sql stable as $$
    select greatest((s.last_event ->> 'at')::timestamptz, (s.last_duplicate ->> 'at')::timestamptz)
$$;
