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

-- Lock events like lock_events, but without waiting. Return the receipts that are now locked or do not exist.
create or replace function try_lock_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    locked_receipts uuid[] := array(
        select r.id from receipts r where r.id = any (p_receipts) order by r.id for no key update skip locked
    );
    delivery_ids uuid[] := deliveries_of(locked_receipts);
    locked_deliveries uuid[] := array(
        select d.id from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d skip locked
    );
begin
    return array(
        select unnest(p_receipts)
        except select r.id from receipts r where r.id = any (p_receipts) and r.id <> all (locked_receipts)
        except select d.receipt_id from deliveries d where d.id = any (delivery_ids) and d.id <> all (locked_deliveries)
    );
end $$;
