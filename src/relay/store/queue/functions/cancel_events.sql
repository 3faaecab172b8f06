-- Cancel events that are not canceled yet. Lock them first. Return the number of receipts that this closes.
--
-- The mark and everything that it ends get the same time, by which undo_cancellations finds them.
create or replace function cancel_events(p_receipts uuid[]) returns bigint language plpgsql as $$ begin
    update receipts r set canceled_at = now() where r.id = any (p_receipts);
    return (end_deliveries(deliveries_of(p_receipts), p_receipts, 'canceled')).closed;
end $$;
