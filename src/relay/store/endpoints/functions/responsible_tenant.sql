-- Return the tenant that can fix an endpoint's last error. A customer cannot fix its organization's script or handler.
create or replace function responsible_tenant(p_endpoint uuid, p_tenant text, p_last_error text) returns text
language plpgsql stable as $$
declare
    can_fix_itself boolean := true;
begin
    if p_last_error = 'signing_failed' then
        -- `public_only` marks a restricted customer's own URL.
        can_fix_itself := (select e.public_only from endpoints e where e.id = p_endpoint);
    elsif p_last_error = 'transformation_failed' then
        can_fix_itself := (
            select script.by_customer from transformations script
            where script.endpoint_id = p_endpoint
            order by script.revision desc limit 1);
        -- A chat, which has a `credential`, uses its organization's script once its own is removed or turned off.
        if can_fix_itself and (select e.credential is not null and e.transformation_enabled is not true
                               from endpoints e where e.id = p_endpoint) then
            can_fix_itself := (select o.chat_transformation is null from tenants o
                               where o.id = (select t.parent from tenants t where t.id = p_tenant));
        end if;
    end if;
    if can_fix_itself then
        return p_tenant;
    end if;
    return (select coalesce(t.parent, t.id) from tenants t where t.id = p_tenant);
end $$;
