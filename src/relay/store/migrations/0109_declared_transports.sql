-- Store any transport and its credential objects, so that a new one needs no migration.
--
-- Earlier releases read the enum, so their transports stay in it. Every later one is `other`, and has its name in
-- `other_transport`. `credentials` has `***` in place of each secret.

select lock_alone(array['endpoints'::regclass]);

alter type transport add value 'other';

alter table endpoints add column other_transport text, add column credentials jsonb not null default '{}';
