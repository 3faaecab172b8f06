-- Trigger: count a delivery toward the dead-letter inflow signal when its status becomes dead, unless it was erased.
--
-- A test is discarded instead. The trigger sees every way to fail. A skipped event does not count. It is normally
-- inserted as a dead letter, but one that is revived, or routed again, is pending at first.
create or replace function count_dead_letter() returns trigger language plpgsql as $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    if is_test_receipt(new.receipt_id) then
        perform end_deliveries(array[new.id], '{}', 'discarded');
        return null;
    end if;
    if is_skipped(new) then
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason)
    values (new.tenant, new.endpoint_id, shown_reason(new.dead_reason::text, new.endpoint_id)::dead_reason);
    return null;
end $$;
