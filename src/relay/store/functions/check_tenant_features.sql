-- Reject turning on a tenant setting that a running older gateway would ignore.
create or replace function check_tenant_features() returns trigger language plpgsql as $$
begin
    if new.restrict_customer_keys and old.restrict_customer_keys is not true then
        perform require_upgraded_processes(69, 'restrict_customer_keys');
    end if;
    return null;
end $$;
