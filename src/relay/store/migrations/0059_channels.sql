-- Channels on events, and event ids that must be unique.
select lock_alone(array['journal'::regclass]);

alter table journal add column channels text[];
