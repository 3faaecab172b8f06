-- Return the time from which later claims must read a queue, after one took the deliveries due in this range.
--
-- A new delivery is due from the start of its transaction, so it can become visible after later ones. Deliveries that
-- have long been due are all committed.
create or replace function claimed_before(p_first timestamptz, p_last timestamptz) returns timestamptz
language sql stable as $$
    select least(p_last, greatest(p_first, now() - interval '10 seconds') - interval '1 second')
$$;
