-- Lock the deliveries and receipts of the given events in the standard order, and return the deliveries' ids.
create or replace function lock_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    -- A re-drive or replay that held a receipt's lock may have added deliveries.
    delivery_ids := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    return delivery_ids;
end $$;
