-- Trigger: set `by_customer` on the vendor source that a customer has just created, changed or rotated.
--
-- It follows the audit log, so that it also covers changes made by gateways of 0.3.0 and 0.4.0.
create or replace function mark_customer_source() returns trigger language plpgsql as $$
begin
    if is_own_source_change(new) and (select t.parent is not null from tenants t where t.id = new.tenant) then
        update sources s set by_customer = true
        where s.id = replace(new.subject, 'src_', '')::uuid and s.provider is not null and not s.by_customer;
    end if;
    return null;
end $$;
