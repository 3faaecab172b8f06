-- Return whether the tenant's organization pins new endpoints. Its channels are then versions of the same events, so
-- an endpoint that leaves a channel still needs the events that it missed there.
create or replace function has_default_channels(p_tenant text) returns boolean language sql stable as $$
    select exists (
        select from tenants o
        where o.id = (select coalesce(nullif(t.parent, ''), t.id) from tenants t where t.id = p_tenant)
          and o.endpoint_defaults ->> 'channels' <> '[]')
$$;
