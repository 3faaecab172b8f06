-- Return the undiscarded, unfinished deliveries of events, and whether an erasure by subject waits for each.
--
-- It waits for neither a dead letter nor a delivery that its sender scheduled. An endpoint's own delay is no schedule.
create or replace function unfinished_deliveries(p_receipts uuid[])
returns table (id uuid, receipt_id uuid, is_awaited boolean) language plpgsql stable as $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    return query
    select d.id, d.receipt_id,
           case when d.status = 'dead' then false
                when d.status = 'pending' and d.scheduled_for > now()
                then (select r.deliver_at > now() from receipts r where r.id = d.receipt_id) is not true
                else true end
    from deliveries d
    where d.id = any (delivery_ids) and d.status not in ('delivered', 'void') and d.discarded_at is null;
end $$;

-- Erase a subject's events. If `p_may_wait`, keep those with an awaited delivery, and discard their other deliveries.
--
-- Return the numbers of erased events, closed receipts, discarded deliveries and kept events.
create or replace function erase_or_wait(
    p_receipts uuid[], p_may_wait boolean, out erased bigint, out closed bigint, out discarded bigint, out kept bigint
) language plpgsql as $$
declare
    -- Most checks of a backlog change nothing, so they take no locks and write nothing.
    unchanged uuid[] := array(
        select u.receipt_id from unfinished_deliveries(p_receipts) u
        where p_may_wait group by u.receipt_id having bool_and(u.is_awaited));
    locked uuid[] := array(select unnest(p_receipts) except select unnest(unchanged));
    waiting uuid[];
    unwanted uuid[];
begin
    perform lock_events(locked);
    waiting := array(select distinct u.receipt_id from unfinished_deliveries(locked) u where p_may_wait and u.is_awaited);
    select count(*), array_agg(u.id) filter (where u.receipt_id = any (waiting)) into discarded, unwanted
    from unfinished_deliveries(locked) u where not (p_may_wait and u.is_awaited);
    perform end_deliveries(unwanted, '{}', 'erased');  -- Their receipts stay open for the awaited deliveries.
    select e.erased, e.closed into erased, closed
    from erase_events(array(select unnest(locked) except select unnest(waiting))) e;
    kept := cardinality(unchanged) + cardinality(waiting);
end $$;
