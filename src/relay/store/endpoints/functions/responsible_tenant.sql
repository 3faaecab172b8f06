-- Return the tenant that can fix an endpoint's last error. A customer cannot fix its organization's script or handler.
create or replace function responsible_tenant(p_endpoint uuid, p_tenant text, p_last_error text) returns text
language plpgsql stable as $$ begin
    if p_last_error = 'signing_failed' then
        if (select e.public_only from endpoints e where e.id = p_endpoint) then
            return p_tenant;
        end if;
    elsif p_last_error is distinct from 'transformation_failed' or (
        select t.by_customer from transformations t where t.endpoint_id = p_endpoint order by t.revision desc limit 1
    ) then
        return p_tenant;
    end if;
    return (select coalesce(t.parent, t.id) from tenants t where t.id = p_tenant);
end $$;
