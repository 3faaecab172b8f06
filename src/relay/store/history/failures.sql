-- An endpoint's failed deliveries: its dead letters, and the unfinished deliveries whose last attempt failed.

-- name: walk_failed_deliveries
-- parameters: endpoint, before id, window, limit
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_dead, deliveries_pkey
-- Examine the newest undelivered deliveries. `floor` is null if there are no older ones.
with examined as materialized (
    select d.id, s.status, d.last_error, d.received_at
    from unnest(array['pending', 'in_flight', 'dead']::delivery_status[]) as s (status)
    cross join lateral (
        select * from deliveries_to($1::uuid, s.status) d0 where d0.id < $2::uuid
        order by d0.endpoint_id desc, d0.id desc limit $3::bigint
    ) d
    order by d.id desc limit $3
)
select (select e.id from examined e order by e.id desc offset $3 - 1) as floor,
       array(select e.id from examined e
             where case e.status when 'dead' then (select d.discarded_at is null from deliveries d where d.id = e.id)
                                 else e.last_error is not null and e.received_at is null end
             order by e.id desc limit $4) as found;

-- name: show_failed_deliveries
-- parameters: tenant, deliveries uuid[]
-- index: deliveries_pkey, receipts_pkey
select d.*, event_id_of(d.receipt_id, r.event_id) as event_id, r.type as event_type,
       -- include: planned_wait
       -- include: cancellation
       -- include: history_omitted
from shown_deliveries d
cross join lateral (select r0.event_id, r0.type from receipts r0 where r0.id = d.receipt_id offset 0) r
where d.tenant = $1 and d.id = any ($2::uuid[])
order by d.id desc;
