-- Return the time from which later claims must read a queue, after one took the deliveries due in this range.
--
-- A new delivery is due from the start of its transaction, so it can become visible after later ones. The result therefore
-- stays a second before the first delivery, but skips those that have been due for over ten seconds: they are committed.
-- The scan finds a delivery that commits even later.
create or replace function claimed_before(p_first timestamptz, p_last timestamptz) returns timestamptz
language sql stable as $$
    select least(p_last, greatest(p_first, now() - interval '10 seconds') - interval '1 second')
$$;

-- Return an endpoint's `looked_from` after a claim that took deliveries due from `p_first` to `p_last`.
--
-- `p_head` is the due time of the first pending delivery that the claim saw. A claim that did not follow the due order
-- may have left that one behind. The planner inlines this function.
create or replace function next_looked_from(
    p_current timestamptz, p_first timestamptz, p_last timestamptz, p_head timestamptz, p_is_in_due_order boolean
) returns timestamptz language sql stable as $$
    select greatest(p_current, least(claimed_before(p_first, p_last), case when not p_is_in_due_order then p_head end))
$$;
