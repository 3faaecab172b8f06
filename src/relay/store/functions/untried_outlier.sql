-- Return the delivery for choose_probe that is least like a failed one, among an endpoint's 500 newest untried ones.
--
-- Another event type is the best sign. The next best is the end of a rush: a short pause before it and a long one after.
-- Return null if there is neither, as in a steady stream of one type, whose pauses differ only by chance.
create or replace function untried_outlier(p_endpoint uuid, p_failed uuid) returns uuid language sql stable as $$
    select c.id from (
        select n.id,
               (select r.type from receipts r where r.id = n.receipt_id) <> (
                   select r.type from receipts r where r.id = (select d.receipt_id from deliveries d where d.id = p_failed)
               ) as is_other_type,
               extract(epoch from lead(n.due_at, 1, now()) over arrival - n.due_at)
                   / (extract(epoch from n.due_at - lag(n.due_at) over arrival) + 0.01) as pause_ratio
        from newest_untried(p_endpoint, '-infinity', 500) n
        window arrival as (order by n.due_at)
    ) c
    where c.is_other_type or c.pause_ratio > 3
    order by c.is_other_type desc, c.pause_ratio desc nulls last
    limit 1
$$;
