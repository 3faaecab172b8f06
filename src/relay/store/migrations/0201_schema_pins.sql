-- functions: append_batch, append_event_batch, store_events, insert_large_payloads, insert_events
select lock_alone(array['journal'::regclass]);

-- Previews need to know whether a producer pinned its schema. Version 0.6.0 leaves this column null.
alter table journal add column is_schema_pinned boolean;
