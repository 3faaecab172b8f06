-- An earlier release's `event_id` filter then scans the tenant's receipts. Its appends use receipt_of_event.
drop index concurrently if exists receipts_event;
