-- name: count_pending_for_disk
-- parameters: limit bigint, weight of an operational event integer
-- index: deliveries_pending or deliveries_to_pending, endpoints_pkey, tenants_pkey
-- Count the pending deliveries. Each also counts for the operational events that it can still cause, once per subscriber.
-- Svix's format reports the fourth failure, and then either the last failure or the success.
with by_endpoint as materialized (
    select d.endpoint_id, count(*) as pending from (
        select d0.endpoint_id from deliveries d0
        where d0.status = 'pending' and d0.endpoint_id is not null order by d0.endpoint_id limit $1
    ) d
    group by d.endpoint_id
), by_owner as materialized (
    select t.owner, sum(b.pending) as pending from by_endpoint b
    cross join lateral (select e0.tenant from endpoints e0 where e0.id = b.endpoint_id offset 0) e
    cross join lateral (select coalesce(t0.parent, t0.id) as owner from tenants t0 where t0.id = e.tenant offset 0) t
    group by t.owner
)
select coalesce(sum(b.pending * (1 + $2::integer * s.events)), 0)::bigint from by_owner b
cross join lateral (select o0.kind, o0.operational_events from tenants o0 where o0.id = b.owner offset 0) o
cross join lateral (
    select count(*) filter (where p.patterns && '{relay.*,relay.delivery.*,relay.delivery.exhausted}')
           + count(*) filter (where p.patterns && '{relay.svix.*,relay.svix.message.attempt.failing}')
           + count(*) filter (where p.patterns && array[
               'relay.svix.*', 'relay.svix.message.attempt.exhausted', 'relay.svix.message.attempt.recovered']) as events
    from endpoints s0 cross join lateral (select active_patterns(s0) as patterns) p
    where s0.tenant = b.owner and s0.removed_at is null and s0.source is null
      and (o.kind = 'organization' or o.operational_events)
) s;
