-- Return whether a receipt belongs to a test event.
create or replace function is_test_receipt(p_receipt uuid) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from receipts r
        cross join lateral (
            select j0.source from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
        ) j
        where r.id = p_receipt and is_test_event(j.source));
end $$;
