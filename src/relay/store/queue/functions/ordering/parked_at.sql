-- Return the due time of a parked delivery, which is an ordered delivery that waits for its turn.
--
-- No claim reaches this time. It is finite because PostgreSQL cannot subtract infinite timestamps.
create or replace function parked_at() returns timestamptz language sql immutable parallel safe as $$
    select '9000-01-01 00:00:00+00'::timestamptz
$$;
