select lock_alone(array['sources'::regclass, 'rejections']);

-- Notices judge a vendor source by what became of its events. Version 0.6.0 leaves these columns unchanged.
alter table sources add column seen_types jsonb;
alter table rejections add column event_key text;
