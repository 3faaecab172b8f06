-- Delete the receipts, deliveries, subjects and past generations of a day's pruned events.
--
-- Process about `p_batch` rows with ids after `p_after` and up to `p_last`. Receipts with a pending or in-flight
-- delivery are kept. Return the next cursor and the counts, or no row if nothing is left.
create or replace function sweep_pruned_day(p_day date, p_after uuid, p_last uuid, p_batch integer)
returns table (reached uuid, receipts bigint, deliveries bigint) language plpgsql as $$
#variable_conflict use_column
declare
    receipt_ids uuid[];
    last_id uuid;
    delivery_ids uuid[];
    deleted_receipts bigint;
    deleted_deliveries bigint;
begin
    select array_agg(n.id), max(n.id::text)::uuid into receipt_ids, last_id
    from (
        select c.id, sum(greatest(c.expected, 1)) over (order by c.id) - greatest(c.expected, 1) as before
        from (
            select r.id, r.expected from receipts r
            where r.id > p_after and r.id <= p_last and r.journal_day = p_day
              and not exists (select from journal j where j.day = p_day and j.receipt_id = r.id)
            order by r.id limit p_batch
        ) c
    ) n
    where n.before < p_batch;
    if receipt_ids is null then
        return;
    end if;
    delivery_ids := deliveries_of(receipt_ids);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for update of d;
    perform from receipts r where r.id = any (receipt_ids) order by r.id for update;
    receipt_ids := array(select x.id from unnest(receipt_ids) as x (id)
                  except
                  select d.receipt_id from deliveries d
                  where d.id = any (delivery_ids) and d.status in ('pending', 'in_flight'));
    delivery_ids := deliveries_of(receipt_ids);
    delete from event_subjects s where s.receipt_id = any (receipt_ids);
    delete from past_generations g where g.delivery_id = any (delivery_ids);
    -- Deleting a dead letter that blocks its ordering key releases the key.
    insert into order_marks (endpoint_id, order_key)
    select d.endpoint_id, d.order_key from deliveries d where d.id = any (delivery_ids) and d.order_key is not null;
    delete from deliveries d where d.id = any (delivery_ids);
    get diagnostics deleted_deliveries = row_count;
    delete from receipts r where r.id = any (receipt_ids);
    get diagnostics deleted_receipts = row_count;
    return query select last_id, deleted_receipts, deleted_deliveries;
end $$;
