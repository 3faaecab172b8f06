-- Return the ranges of due times from which to take the next `p_count` deliveries of an endpoint, in order of `step`.
--
-- The deliveries of a bulk re-drive are due in [`p_from`, `p_before`), and all others go first. Every tenth delivery
-- still comes from that range, so that live traffic cannot starve a re-drive. `p_turn` is the number of deliveries
-- claimed so far, modulo ten. Each range is one index scan, so the cost does not depend on the size of the re-drive.
--
-- The planner inlines this function.
create or replace function claim_order(p_from timestamptz, p_before timestamptz, p_turn integer, p_count integer)
returns table (step integer, due_from timestamptz, due_before timestamptz, skip integer, take integer)
language sql stable as $$
    select * from (values
        (1, p_from, p_before, 0, (p_turn + p_count) / 10),
        (2, '-infinity', coalesce(p_from, 'infinity'), 0, p_count),
        (3, p_before, 'infinity', 0, p_count),
        (4, p_from, p_before, (p_turn + p_count) / 10, p_count)
    ) r (step, due_from, due_before, skip, take)
    where r.step = 2 or p_from is not null
$$;
