-- Return whether a tenant is an organization's customer. Failures of customers' endpoints do not alert the operator.
create or replace function is_customer(p_tenant text) returns boolean language plpgsql stable as $$ begin
    return exists (select from tenants t where t.id = p_tenant and t.kind = 'customer');
end $$;

-- Return whether a tenant's organization restricts its keys.
create or replace function is_restricted_customer(p_tenant text) returns boolean language plpgsql stable as $$ begin
    return (select o.restrict_customer_keys from tenants o
            where o.id = (select t.parent from tenants t where t.id = p_tenant)) is true;
end $$;
