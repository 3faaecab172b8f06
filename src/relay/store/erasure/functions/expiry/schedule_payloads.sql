-- Queue payloads for expiry, or move them forward in the queue.
--
-- A row waits for at most 30 days before it is checked, so that the rows of pruned events do not pile up. A void event
-- is checked every minute, because its revival moves its deadline forward.
create or replace function schedule_payloads(p_receipts uuid[]) returns void language plpgsql as $$
begin
    insert into payload_expiries as x (receipt_id, tenant, deadline, due_at)
    select p.receipt_id, p.tenant, greatest(p.expires_at, now()),
           case when p.expires_at <= now() then null
                when p.is_void then now() + interval '1 minute'
                else least(p.expires_at, now() + interval '30 days') end
    from payload_deadlines(p_receipts) p where not (p.is_held and p.is_open) order by p.receipt_id
    on conflict (receipt_id) do update set due_at = excluded.due_at, deadline = least(x.deadline, excluded.deadline)
    where x.due_at > coalesce(excluded.due_at, '-infinity');
end $$;
