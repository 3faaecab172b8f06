-- Record the revoked key with which a source's requests fail authentication.

select lock_alone(array['producer_errors'::regclass]);

alter table producer_errors add column revoked_key text;
