-- A test is made up, so nothing is lost if it fails. It is discarded as it dies, and thus never enters the
-- dead-letter queue. See relay.domain.events.source_test.

-- Return whether a delivery's event is a source's test.
create or replace function carries_source_test(p_day date, p_receipt uuid) returns boolean
language plpgsql stable as $$ begin
    return exists (select from journal j where j.day = p_day and j.receipt_id = p_receipt and is_source_test(j.forwarded));
end $$;
