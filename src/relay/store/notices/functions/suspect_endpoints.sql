-- Return the endpoints that may have a problem worth a notice, each with a tenant that may have to hear of it.
--
-- A customer's backlog and its organization's script are for the organization to fix. The cost depends on the number of
-- endpoints that are unhealthy, or have dead letters or a backlog, and not on the number of those deliveries.
create or replace function suspect_endpoints(p_dead_since timestamptz, p_pending_before timestamptz)
returns table (tenant text, endpoint_id uuid) language sql stable as $$
    with recursive dead (endpoint_id, dead_at) as (
        select 'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid, null::timestamptz
        union all
        select n.* from dead p cross join lateral (
            select d.endpoint_id, d.dead_at from deliveries d
            where d.status = 'dead' and d.discarded_at is null and d.endpoint_id < p.endpoint_id
            order by d.endpoint_id desc, d.dead_at desc limit 1
        ) n
    ), past_wait as materialized (
        select endpoints_past_wait(now()) as endpoints
    ), pending (endpoint_id) as (
        select '00000000-0000-0000-0000-000000000000'::uuid
        union all
        select n.endpoint_id from pending p, past_wait w, next_backlog(p.endpoint_id, w.endpoints) n
    ), suspects as (
        select s.endpoint_id, false as is_waiting from endpoint_state s where s.failing_since is not null
        union all select p.endpoint_id, false from disabled_periods p where p.enabled_at is null and p.cause <> 'manual'
        union all select d.endpoint_id, false from dead d where d.dead_at > p_dead_since
        union all select p.endpoint_id, true from pending p
                  cross join lateral (select from backlog_before(p.endpoint_id, p_pending_before) limit 1) b
    )
    select v.tenant, e.id from suspects x
    cross join lateral (select * from endpoints e0 where e0.id = x.endpoint_id offset 0) e
    cross join lateral (
        select e.tenant
        union all
        select t.parent from tenants t cross join lateral state_of(e.id) s
        where t.id = e.tenant and t.parent is not null
          and (x.is_waiting and e.status = 'active' and s.failing_since is null
               or e.transformation_enabled is not null or is_unsent_error(s.last_error))
    ) v
    where e.removed_at is null
$$;
