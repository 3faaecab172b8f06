-- Return the ID of the secret that holds the fingerprints of a source's or an endpoint's applied secrets.
-- It is the owner's ID with the UUID version 9, which no other secret has. See store/config_files/applied.py.
create or replace function applied_secrets_id(p_owner uuid) returns uuid language sql immutable as $$
    select overlay(p_owner::text placing '9' from 15)::uuid
$$;
