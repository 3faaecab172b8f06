-- Return the tenant that can fix a source. That is a customer's organization, unless the customer configured the source.
create or replace function source_owner(s sources) returns text language sql stable as $$
    select case when s.by_customer then t.id else coalesce(t.parent, t.id) end from tenants t where t.id = s.tenant
$$;
