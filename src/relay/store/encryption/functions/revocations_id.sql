-- Return the ID of the secret that holds a source's or an endpoint's revocations. See revocations.py.
-- It is the owner's ID with the UUID version 8, which no other secret has.
create or replace function revocations_id(p_owner uuid) returns uuid language sql immutable as $$
    select overlay(p_owner::text placing '8' from 15)::uuid
$$;
