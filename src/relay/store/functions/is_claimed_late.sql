-- Return whether a delivery was claimed over 30 seconds from the time in its id. Clocks can differ in either direction.
create or replace function is_claimed_late(p_id uuid, p_claimed_at timestamptz) returns boolean
language sql immutable as $$
    select abs(date_part('epoch', p_claimed_at - timestamptz 'epoch') * 1000
               - ('x' || encode(uuid_send(p_id), 'hex'))::bit(48)::bigint) > 30000
$$;
