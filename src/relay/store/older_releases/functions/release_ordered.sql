-- Call advance_order_keys from the first tenant. Processes of 0.3.0 and earlier use this function.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function release_ordered(p_batch integer, out marks integer, out released integer)
language sql as $$
    select r.marks, r.released from advance_order_keys(p_batch, '') r
$$;
