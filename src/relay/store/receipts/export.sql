-- The pages of an export. Each level reads the children of a page of the level above, in the order of that page. The
-- `after` arguments apply to the first parent, which the previous page may have read in part.
-- Idioms (docs/internals/sql.md): unmerged query, range match, index match, index order.

-- name: export_customers
-- parameters: organization, after_id, limit
-- index: tenants_of_parent
select t.id from tenants t
where t.parent = any (array[$organization::text]) and t.parent <> '' and t.id > $after_id order by t.parent, t.id
limit $limit;

-- name: export_tenants
-- parameters: after id, limit
-- index: tenants_pkey
select t.id from tenants t where t.id > $1 order by t.id limit $2;

-- name: export_endpoints
-- parameters: tenants text[], after_name, after_id, limit
-- index: endpoints_every_name
-- Return the next endpoints of these tenants, including removed ones. `n` is the tenant's position in the list.
select w.n, e.name, e.id from unnest($tenants::text[]) with ordinality as w (id, n)
cross join lateral (
    select e0.name, e0.id from endpoints e0
    where e0.tenant = w.id and e0.name >= case when w.n = 1 then $after_name::text else '' end
      and (w.n > 1 or (e0.name, e0.id) > ($after_name, $after_id::uuid))
    order by e0.name, e0.id limit $limit
) e
order by w.n, e.name, e.id limit $limit;

-- name: export_deliveries
-- parameters: endpoints uuid[], after_id, from_id, before_id, claimed_since, claimed_until, limit
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, deliveries_troubled, deliveries_late, deliveries_acked_unsent
-- Return the deliveries of the period's events, and the older ones that may have an attempt in the period.
-- One statement reads all statuses, so a delivery whose status changes is neither skipped nor repeated.
select w.n, d.id from unnest($endpoints::uuid[]) with ordinality as w (id, n)
cross join lateral (select case when w.n = 1 then $after_id::uuid
                                else '00000000-0000-0000-0000-000000000000' end as id) after
cross join lateral (
    select distinct d0.id from irregular_deliveries(w.id, $claimed_since, $claimed_until) d0
    where after.id < $from_id::uuid and d0.id > after.id and d0.id < $from_id
    union all
    select d1.id from unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
    cross join lateral (
        select d0.id from deliveries_to(w.id, s.status) d0
        where d0.id > after.id and d0.id >= $from_id and d0.id < $before_id
        order by d0.endpoint_id, d0.id limit $limit
    ) d1
    order by id limit $limit
) d
order by w.n, d.id limit $limit;

-- name: export_attempts
-- parameters: deliveries uuid[], after_time, not_before, until, limit
-- index: deliveries_pkey, delivery_attempts_pkey, receipts_pkey, endpoints_pkey, tenants_pkey
-- Return the next attempts of these deliveries in the period, each with its event, endpoint and tenant.
-- A deleted customer's attempts are left out even before their purge.
select w.n, a.at, d.tenant, t.uid, d.endpoint_id, e.name as endpoint, a.display_url,
       event_id_of(r.id, r.event_id) as event_id, r.type, d.receipt_id, a.delivery_id, a.attempt,
       a.outcome_class = 'success' as is_success, a.status_code, a.error_class, a.reason, a.total_ms, a.snippet,
       a.outcome_class = 'success' and is_canceled(d.script_runs, a.generation) as is_canceled,
       is_test_receipt(r.id) as is_test, d.state as delivery_state,
       case when d.state = 'delivered' then d.acked_at end as acked_at,
       case when d.state = 'delivered' then ack_of(d.acks, d.generation, d.endpoint_id) end as ack
from unnest($deliveries::uuid[]) with ordinality as w (id, n)
cross join lateral (
    select a0.* from all_attempts a0
    where a0.delivery_id = w.id and a0.at >= $not_before and a0.at < $until and (w.n > 1 or a0.at > $after_time)
      and a0.outcome_class <> 'deferred'
    offset 0
) a
cross join lateral (select d0.*, delivery_state(d0) as state from deliveries d0 where d0.id = a.delivery_id offset 0) d
cross join lateral (select r0.* from receipts r0 where r0.id = d.receipt_id offset 0) r
cross join lateral (select e0.name from endpoints e0 where e0.id = d.endpoint_id offset 0) e
cross join lateral (select t0.uid, t0.removed_at from tenants t0 where t0.id = d.tenant offset 0) t
where t.removed_at is null
order by w.n, a.at limit $limit;
