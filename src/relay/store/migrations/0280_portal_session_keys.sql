-- Record the key that created a portal session, so that the session ends with it.

select lock_alone(array['portal_tokens'::regclass]);

alter table portal_tokens add column api_key_id uuid;
