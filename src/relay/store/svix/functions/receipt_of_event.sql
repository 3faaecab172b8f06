-- Return the receipt of the tenant's latest event whose sender gave it this event id, or null.
create or replace function receipt_of_event(p_tenant text, p_event_id text) returns uuid language plpgsql stable as $$
begin
    return (select r.id from receipts_with_event_id(p_tenant, p_event_id) r where not r.is_void order by r.id desc limit 1);
end $$;
