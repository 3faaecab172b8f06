-- Return an endpoint's due deliveries that have no attempt and became due after `p_after`, newest first.
--
-- No index lists them, because every delivery would pay for it. The search therefore covers the newest 10,000 due ones.
create or replace function newest_untried(p_endpoint uuid, p_after timestamptz, p_count integer)
returns table (id uuid, receipt_id uuid, due_at timestamptz) language sql stable as $$
    select q.id, q.receipt_id, q.due_at
    from (
        select d.id, d.receipt_id, d.due_at, d.attempts from deliveries d
        where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at > p_after and d.due_at <= now()
        order by d.due_at desc limit 10000
    ) q
    where q.attempts = 0 limit p_count
$$;
