-- Discard a failed test during the upgrade from 0.12.0, before end_deliveries is installed. Remove in 0.14.0.
-- Idioms (docs/internals/sql.md): hidden filter.
create or replace function discard_failed_test(p_delivery uuid) returns void language plpgsql as $$
declare
    receipt uuid;
begin
    update deliveries d set discarded_at = now()
    where d.id = p_delivery and d.status::text = 'dead' and d.discarded_at is null
    returning d.receipt_id into receipt;
    update receipts r
    set discarded = r.discarded + 1, outcome = closing_outcome(r.expected, r.acked, r.discarded + 1, r.redriven),
        closed_at = case when r.acked + r.discarded + 1 >= r.expected then clock_timestamp() end
    where r.id = receipt;
end $$;
