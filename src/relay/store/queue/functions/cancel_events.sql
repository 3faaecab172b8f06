-- Cancel events that are not canceled yet. Lock them first. Return the number of receipts that this closes.
--
-- The mark and everything that it ends get the same time, by which undo_cancellations finds them.
-- Idioms (docs/internals/sql.md): hidden filter.
create or replace function cancel_events(p_receipts uuid[]) returns bigint language plpgsql as $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
    open_receipts uuid[] := array(select r.id from receipts r where r.id = any (p_receipts) and r.outcome is null);
    discarded_receipts uuid[];
begin
    update receipts r set canceled_at = now() where r.id = any (p_receipts);
    -- A correction must not overtake a request in flight. A pull consumer's lease holds nothing: see clear_payloads.
    insert into order_marks (tenant, endpoint_id, order_key, held_until, held_by)
    select d.tenant, d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.url <> ''), d.id
    from deliveries d where d.id = any (delivery_ids) and d.order_key is not null and d.lease_token is not null;
    -- As after an explicit ack, `acked_token` lets the attempt in flight be recorded.
    update deliveries d set status = 'pending', acked_token = d.lease_token, lease_token = null, lease_until = null
    where d.id = any (delivery_ids) and d.status::text = 'in_flight';
    perform cancel_deliveries(delivery_ids, null);

    with discarded as (
        update deliveries d set discarded_at = now()
        where d.id = any (delivery_ids) and d.status::text = 'dead' and d.discarded_at is null
        returning d.receipt_id
    )
    select array(select x.receipt_id from discarded x
                 union all
                 select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null)
    into discarded_receipts;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = now(), outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(discarded_receipts) as x (id) group by x.id) g
    where r.id = any (discarded_receipts) and r.id = g.id;
    return cardinality(open_receipts);
end $$;
