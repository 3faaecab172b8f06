-- A test is made up, so nothing is lost if it fails. It is discarded as it dies, and thus never enters the
-- dead-letter queue. See relay.domain.events.source_test.
-- Idioms (docs/internals/sql.md): hidden filter.

-- Return whether a delivery's event is a source's test.
create or replace function carries_source_test(p_day date, p_receipt uuid) returns boolean
language plpgsql stable as $$ begin
    return exists (select from journal j where j.day = p_day and j.receipt_id = p_receipt and is_source_test(j.forwarded));
end $$;

-- Discard a dead delivery, and close its receipt if nothing else is outstanding. This locks both rows.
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
