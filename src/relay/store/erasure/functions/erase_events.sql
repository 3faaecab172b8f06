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
    discarded_receipts uuid[];
begin
    erased := clear_payloads(p_receipts, delivery_ids);
    update receipts r set is_payload_expired = null where r.id = any (p_receipts) and r.is_payload_expired;
    discarded_receipts := array(
        select d.receipt_id from deliveries d
        where d.id = any (delivery_ids) and d.status not in ('delivered', 'void') and d.discarded_at is null
        union all
        select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null
    );
    update deliveries d
    set status = 'dead', dead_reason = 'erased', dead_at = coalesce(d.dead_at, now()),
        discarded_at = coalesce(d.discarded_at, now()), lease_token = null, lease_until = null
    where d.id = any (delivery_ids) and d.status not in ('delivered', 'void');
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = clock_timestamp(),
        outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(discarded_receipts) as x (id) group by x.id) g
    where r.id = any (discarded_receipts) and r.id = g.id;
    get diagnostics closed = row_count;
    return next;
end $$;
