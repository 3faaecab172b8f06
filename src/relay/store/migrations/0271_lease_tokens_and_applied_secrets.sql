-- Give a request key's lease token its own column, and record which secrets an apply set.

select lock_alone(array['request_keys'::regclass, 'secrets']);

alter table request_keys add column lease_token bytea, alter column fingerprint drop not null;
alter table secrets add column applied_fields text[];
