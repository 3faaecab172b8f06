-- Return up to `p_groups` groups of a tenant's dead deliveries, by endpoint and reason, after the given group.
--
-- Counting stops at `p_of_each` per group, or at the group's equal share of `p_in_all`. `more` is set if it stopped
-- early. The planner settings force ordered index scans, so the cost does not grow with the size of a group.
-- Idioms (docs/internals/sql.md): unmerged query, range match, late bound, index order, skip scan, plan switch.
create or replace function group_dead_letters(
    p_tenant text, p_endpoint uuid, p_reason dead_reason, p_groups integer, p_in_all integer, p_of_each integer
) returns table (
    endpoint_id uuid, consumer text, is_removed boolean, reason text, count bigint, more boolean, oldest_at timestamptz,
    newest_at timestamptz
) language plpgsql stable set enable_sort = off set enable_incremental_sort = off set enable_bitmapscan = off as $$
#variable_conflict use_column
begin
    return query
    with recursive groups (endpoint_id, dead_reason, ordinal) as (
        (select d.endpoint_id, d.dead_reason, 1 from deliveries d
         where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, p_endpoint, p_reason) and d.tenant <= p_tenant
           and d.status = 'dead' and d.discarded_at is null
         order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1)
        union all
        select n.endpoint_id, n.dead_reason, g.ordinal + 1
        from groups g
        cross join lateral (
            select d.endpoint_id, d.dead_reason from deliveries d
            where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, g.endpoint_id, g.dead_reason) and d.tenant <= p_tenant
              and d.status = 'dead' and d.discarded_at is null
            order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1
        ) n
        where g.ordinal < p_groups
    ), share as materialized (
        select least(p_of_each::bigint, p_in_all::bigint / greatest(count(*), 1)) as max_count from groups
    )
    select g.endpoint_id, e.name as consumer, e.removed_at is not null as is_removed, g.dead_reason::text as reason,
           least(c.count, s.max_count) as count, c.count > s.max_count as more,
           o.dead_at as oldest_at, n.dead_at as newest_at
    from groups g
    cross join share s
    cross join lateral (select e0.name, e0.removed_at from endpoints e0 where e0.id = g.endpoint_id offset 0) e
    cross join lateral (
        select count(*) from (
            select d.dead_reason from deliveries d
            where d.tenant = p_tenant
              and (d.endpoint_id, d.dead_reason) >= (g.endpoint_id, g.dead_reason) and d.endpoint_id <= g.endpoint_id
              and d.status = 'dead' and d.discarded_at is null
            order by d.endpoint_id, d.dead_reason, d.dead_at limit s.max_count + 1
        ) counted
        where counted.dead_reason = g.dead_reason
    ) c
    -- The group has an entry, so the first one from either end belongs to it.
    cross join lateral (
        select d.dead_at from deliveries d
        where (d.tenant, d.endpoint_id, d.dead_reason) >= (p_tenant, g.endpoint_id, g.dead_reason)
          and d.status = 'dead' and d.discarded_at is null
        order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1
    ) o
    cross join lateral (
        select d.dead_at from deliveries d
        where (d.tenant, d.endpoint_id, d.dead_reason) <= (p_tenant, g.endpoint_id, g.dead_reason)
          and d.status = 'dead' and d.discarded_at is null
        order by d.tenant desc, d.endpoint_id desc, d.dead_reason desc, d.dead_at desc limit 1
    ) n
    order by g.ordinal;
end $$;
