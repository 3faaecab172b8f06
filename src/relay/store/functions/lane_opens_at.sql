-- Return when an active endpoint's timed blocks end, or null if it has none or is not active.
--
-- Queries call this as a computed column: `e.lane_opens_at`.
create or replace function lane_opens_at(e endpoints) returns timestamptz language sql stable as $$
    select opens_at(e, s, true) from endpoint_state s
    where s.endpoint_id = e.id and opens_at(e, s, true) > now() and e.status = 'active'
$$;
