-- Store an event type's documentation for each channel.

select lock_alone(array['event_types'::regclass]);

alter table event_types add column channels bytea;
