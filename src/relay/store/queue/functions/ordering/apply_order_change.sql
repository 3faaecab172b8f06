-- Apply a change of an endpoint's ordering options to the next `p_batch` deliveries of its backlog.
--
-- None of the endpoint's keys is released until the last batch, which marks them all. Dispatchers of 0.3.0 and earlier
-- pass a null `p_endpoint`, which selects the oldest change.
create or replace function apply_order_change(p_endpoint uuid, p_batch integer) returns void language plpgsql as $$
declare
    change order_changes;
    batch uuid[];
begin
    select * into change from order_changes c where p_endpoint is null or c.endpoint_id = p_endpoint
    order by c.id limit 1 for update;
    if not found then
        return;
    end if;
    batch := array(
        select d.id from unnest('{pending,in_flight,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(change.endpoint_id, s.status) d0 where d0.id > change.reached
            order by d0.endpoint_id, d0.id limit p_batch
        ) d
        order by d.id limit p_batch);
    perform from deliveries d where d.id = any (batch) order by d.id for no key update;
    perform from set_order_keys(batch);
    if cardinality(batch) = p_batch then
        update order_changes c set reached = batch[p_batch] where c.id = change.id;
        return;
    end if;

    perform mark_order_keys(change.endpoint_id);
    delete from order_changes c where c.id = change.id;
end $$;
