-- Return the lowest version 7 UUID of a time's millisecond.
create or replace function first_id_at(p_at timestamptz) returns uuid language sql stable as $$
    select rpad(lpad(to_hex((extract(epoch from p_at) * 1000)::bigint), 12, '0'), 32, '0')::uuid
$$;
