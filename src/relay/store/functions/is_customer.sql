-- Return whether a tenant is an organization's customer. Failures of customers' endpoints do not alert the operator.
create or replace function is_customer(p_tenant text) returns boolean language plpgsql stable as $$ begin
    return exists (select from tenants t where t.id = p_tenant and t.kind = 'customer');
end $$;
