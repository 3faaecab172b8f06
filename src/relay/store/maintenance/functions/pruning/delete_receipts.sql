-- Delete the receipts, deliveries, subjects and past generations of pruned events. The caller has locked them.
--
-- Return the number of deliveries. Attempts have their own retention period. They lose their text here, because no
-- erasure could find them afterward.
create or replace function delete_receipts(p_receipts uuid[]) returns bigint language plpgsql as $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    delete from event_subjects s where s.receipt_id = any (p_receipts);
    update delivery_attempts a set snippet = null, reason = null, response_headers = null, display_url = null
    where a.delivery_id = any (delivery_ids) and a.outcome_class <> 'deferred';
    delete from past_generations g where g.delivery_id = any (delivery_ids);
    -- Deleting a dead letter that blocks its ordering key releases the key.
    insert into order_marks (tenant, endpoint_id, order_key)
    select d.tenant, d.endpoint_id, d.order_key from deliveries d
    where d.id = any (delivery_ids) and d.order_key is not null;
    delete from deliveries d where d.id = any (delivery_ids);
    delete from receipts r where r.id = any (p_receipts);
    return cardinality(delivery_ids);
end $$;
