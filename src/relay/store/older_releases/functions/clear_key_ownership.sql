-- When a gateway of 0.2.0 changes an endpoint's credentials, stop treating them as those of a customer's key.
--
-- Version 0.2.0 keeps every `key:` entry of `portal_fields`, even if the organization replaces that credential. The
-- customer could then send the organization's value to any URL. See domain/endpoints/portal.py.
--
-- Remove this when support for upgrades from 0.2.0 ends.
create or replace function clear_key_ownership() returns trigger language plpgsql as $$
begin
    if session_schema() < release_schema('0.3.0')
       and (new.url, new.headers, new.tls, new.oauth2, new.config_secret_id)
           is distinct from (old.url, old.headers, old.tls, old.oauth2, old.config_secret_id) then
        new.portal_fields := array(select f from unnest(new.portal_fields) f where f not like 'key:%');
    end if;
    return new;
end $$;
