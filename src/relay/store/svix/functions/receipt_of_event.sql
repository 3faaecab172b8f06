-- Return the receipt of the tenant's latest event whose sender gave it this event id, or null.
--
-- The range and the order make the planner use receipts_event, even in a plan made for an empty table.
create or replace function receipt_of_event(p_tenant text, p_event_id text) returns uuid language plpgsql stable as $$
begin
    return (
        select r.id from receipts r
        where r.tenant = p_tenant and r.event_id >= p_event_id and r.event_id <= p_event_id
          and r.event_id <> 'evt_' || replace(r.id::text, '-', '') and r.void_at is null
        order by r.event_id desc, r.id desc limit 1
    );
end $$;
