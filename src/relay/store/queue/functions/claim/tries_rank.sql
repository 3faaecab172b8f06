-- Return a pending delivery's attempts, counting up to three, or else null. This is the key of deliveries_least_tried.
--
-- A query that uses this instead of a condition on the status can use no other index.
create or replace function tries_rank(p_status delivery_status, p_attempts integer) returns integer
language sql immutable parallel safe as $$
    select case when p_status = 'pending' then least(p_attempts, 3) end
$$;
