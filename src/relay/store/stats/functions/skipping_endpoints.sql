-- Return the endpoints that were disabled with `skip` at some time in a period.
-- Idioms (docs/internals/sql.md): unmerged query, index order.
create or replace function skipping_endpoints(p_since timestamptz, p_until timestamptz)
returns table (endpoint_id uuid, tenant text, parent text) language sql stable as $$
    select p.endpoint_id, e.tenant, t.parent
    from (select distinct p0.endpoint_id from disabled_periods p0
          where p0.skips and p0.disabled_at < p_until and coalesce(p0.enabled_at, 'infinity') > p_since
          order by p0.endpoint_id) p
    cross join lateral (select e0.tenant from endpoints e0
                        where e0.id = p.endpoint_id and coalesce(e0.removed_at, 'infinity') > p_since offset 0) e
    cross join lateral (select t0.parent from tenants t0 where t0.id = e.tenant offset 0) t
$$;

-- Return those of one tenant. Without its customers, this reads only the tenant's own endpoints.
create or replace function skipping_endpoints_of(
    p_tenant text, p_with_customers boolean, p_since timestamptz, p_until timestamptz
) returns table (endpoint_id uuid) language sql stable as $$
    select s.endpoint_id from skipping_endpoints(p_since, p_until) s
    where p_with_customers and p_tenant in (s.tenant, s.parent)
    union all
    select e.id from endpoints e
    where not p_with_customers and e.tenant = p_tenant and coalesce(e.removed_at, 'infinity') > p_since
      and exists (select from disabled_periods p
                  where p.endpoint_id = e.id
                    and p.skips and p.disabled_at < p_until and coalesce(p.enabled_at, 'infinity') > p_since offset 0)
$$;
