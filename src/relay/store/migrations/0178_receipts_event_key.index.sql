-- This replaces receipts_event, whose entries are about five times as large with an id of a UUID's length.
create index concurrently receipts_event_key on receipts (event_key(tenant, event_id))
where event_id <> 'evt_' || replace(id::text, '-', '');
