-- Clear the payloads of events, and discard their undelivered deliveries.
--
-- The caller has checked the tenant. Leases end, so an attempt in flight is recorded as late: see erase_late_attempts.
-- A void event stays void, and revive_events discards its deliveries if the sender retries.
--
-- Return the number of events that were not erased before, and the number of receipts that closed.
create or replace function erase_events(p_receipts uuid[]) returns table (erased bigint, closed bigint)
language plpgsql as $$
declare
    delivery_ids uuid[] := lock_events(p_receipts);
begin
    erased := clear_payloads(p_receipts, delivery_ids);
    update receipts r set is_payload_expired = null where r.id = any (p_receipts) and r.is_payload_expired;
    update deliveries d set dead_reason = 'erased' where d.id = any (delivery_ids) and d.discarded_at is not null;
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    closed := (end_deliveries(delivery_ids, p_receipts, 'erased')).closed;
    return next;
end $$;
