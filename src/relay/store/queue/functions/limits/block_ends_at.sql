-- Return when an active endpoint's timed blocks end, or null if it has none or is not active.
--
-- Queries call this as a computed column: `e.block_ends_at`.
create or replace function block_ends_at(e endpoints) returns timestamptz language sql stable as $$
    select unblocked_at(e, s, true) from state_of(e.id) s
    where unblocked_at(e, s, true) > now() and e.status = 'active'
$$;
