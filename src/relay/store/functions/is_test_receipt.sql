-- Return whether a receipt belongs to an endpoint's or a source's test event.
create or replace function is_test_receipt(p_receipt uuid) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from receipts r
        cross join lateral (
            select j0.source, j0.forwarded from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
        ) j
        where r.id = p_receipt and (is_test_event(j.source) or is_source_test(j.forwarded)));
end $$;
