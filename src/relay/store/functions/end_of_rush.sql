-- Return the due time of the last untried delivery in the rush that was arriving at `p_since`, or else `p_since`.
--
-- A rush is three or more deliveries in quick succession. It has ended only if another delivery follows after a pause.
create or replace function end_of_rush(p_endpoint uuid, p_since timestamptz) returns timestamptz
language sql stable as $$
    select coalesce((
        select case when c.earlier >= 3 then c.previous_at end
        from (
            select n.due_at, lag(n.due_at, 1, p_since) over arrival as previous_at,
                   row_number() over arrival - 1 as earlier
            from newest_untried(p_endpoint, p_since, 10000) n
            window arrival as (order by n.due_at)
        ) c
        where c.due_at - c.previous_at > interval '0.25 seconds'
        order by c.due_at limit 1
    ), p_since)
$$;
