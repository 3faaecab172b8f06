-- Return whether a recovery that belongs to `p_owner` and has this scope covers a tenant now.
create or replace function is_in_scope(p_tenant text, p_owner text, p_scope text) returns boolean
language sql stable as $$
    select exists (
        select from tenants t
        where t.id = p_tenant and t.removed_at is null
          and (t.id = p_owner or p_scope = 'organization' and t.parent = p_owner or p_scope = 'installation'))
$$;
