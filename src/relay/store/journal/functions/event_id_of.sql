-- Return a receipt's event id. `receipts.event_id` can be null if Relay generated the event id from the receipt id.
create or replace function event_id_of(p_receipt uuid, p_stored text) returns text language sql immutable as $$
    select coalesce(p_stored, 'evt_' || encode(uuid_send(p_receipt), 'hex'))
$$;
