-- Sources that an earlier release created keep RELAY_MAX_PAYLOAD_BYTES as their default size limit.
--
-- This needs no upgrade gate: an older gateway applies that limit to every source, as it always did.
select lock_alone(array['sources'::regclass]);

alter table sources add column allows_large_events boolean not null default false;
