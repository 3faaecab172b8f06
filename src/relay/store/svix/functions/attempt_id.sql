-- Return an id for an attempt. Like other ids, it starts with the time in milliseconds. The remaining microseconds and
-- the second half of the delivery's id follow.
create or replace function attempt_id(p_delivery uuid, p_at timestamptz) returns uuid language sql stable as $$
    select encode(
        int8send((extract(epoch from p_at) * 1000000)::bigint / 1000 << 16 | extract(microseconds from p_at)::bigint % 1000)
            || substring(uuid_send(p_delivery) from 9),
        'hex')::uuid
$$;
