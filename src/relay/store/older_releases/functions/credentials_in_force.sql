-- Return `active_credentials` under the name that gateways of 0.2.0 and earlier call.
--
-- Remove this when support for upgrades from 0.2.0 ends.
create or replace function credentials_in_force() returns jsonb language sql stable as $$
    select active_credentials()
$$;
