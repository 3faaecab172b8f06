-- Return whether a customer's key wrote an endpoint's current script. A key also owns the scripts of portal sessions.
create or replace function key_wrote_script(p_portal_fields text[]) returns boolean language sql immutable as $$
    select 'key:transformation' = any (p_portal_fields) and 'transformation' <> all (p_portal_fields)
$$;
