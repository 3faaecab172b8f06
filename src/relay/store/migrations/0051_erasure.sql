-- Erasure of payloads, and the deletion of customers.
select lock_alone(array['journal'::regclass]);

-- An erased event keeps its journal position, but has an empty payload and no forwarded headers. Erasing locks the
-- event's deliveries and receipt. Before queueing an old event, take those locks and then check this column.
alter table journal add column erased_at timestamptz;

alter type dead_reason add value 'erased';
