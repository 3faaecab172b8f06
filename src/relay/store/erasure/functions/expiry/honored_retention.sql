-- Return the retention that a customer's Svix message asked for, or null if its organization does not honor it.
--
-- The function is strict, so it is not called for other events.
create or replace function honored_retention(p_tenant text, p_seconds integer) returns integer
language plpgsql stable strict as $$
begin
    return (select case when o.svix_payload_retention then p_seconds end from tenants o
            where o.id = (select t.parent from tenants t where t.id = p_tenant));
end $$;
