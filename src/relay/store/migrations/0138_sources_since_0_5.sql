-- A vendor source that an earlier release created keeps that release's event types and default size limit. It also
-- keeps signing the events of deleted sources that had its name.
--
-- This needs no upgrade gate: an older gateway applies that limit to every source, as it always did.
select lock_alone(array['sources'::regclass]);

alter table sources add column created_since_0_5 boolean not null default false;
