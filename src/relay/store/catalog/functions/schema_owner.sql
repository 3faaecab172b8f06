-- Return the tenant whose schemas apply to an event type. A customer inherits the schemas of its organization, unless
-- it has its own for that type.
create or replace function schema_owner(p_tenant text, p_type text) returns text language sql stable as $$
    select case when t.parent is null
                  or exists (select from schemas s where s.tenant = t.id and s.type = p_type and s.withdrawn_at is null)
                then t.id else t.parent end
    from tenants t where t.id = p_tenant
$$;
