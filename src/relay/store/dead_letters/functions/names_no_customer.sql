-- Return whether an organization's application sent an event to the organization itself, and no endpoint got it.
-- Vendors and Relay cannot name a customer. Erasure removes the marks of their events, so an erased event never counts.
create or replace function names_no_customer(p_receipt uuid) returns boolean language plpgsql stable as $$
declare
    receipt record;
begin
    select r.tenant, r.journal_day, r.expected into receipt from receipts r where r.id = p_receipt;
    if receipt.expected > 0 or not exists (select from tenants t where t.id = receipt.tenant and t.kind = 'organization') then
        return false;
    end if;
    return not is_vendor_event(receipt.journal_day, p_receipt) and exists (
        select from journal j
        where j.day = receipt.journal_day and j.receipt_id = p_receipt and j.erased_at is null
          and j.source <> 'relay:operations' and not is_test_event(j.source) and not is_source_test(j.forwarded)
          and (j.received_at <@ unmarked_period(receipt.tenant, j.source)) is not true);
end $$;
