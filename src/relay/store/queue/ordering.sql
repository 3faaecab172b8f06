-- Ordered delivery. Ordered deliveries are parked, and advance_order_keys makes them due one at a time for each key.

-- name: release_ordered
-- parameters: batch integer, first tenant
-- index: endpoints_ordered, order_timers_due
-- The commit need not wait for the disk, because a lost release is repeated.
select r.released, r.endpoints, r.has_more, r.closed,
       (select extract(epoch from min(t.wake_at) - clock_timestamp())::float8 from order_timers t) as next_timer_seconds,
       (select true from endpoints e where e.ordering <> 'none' and e.removed_at is null order by e.id limit 1)
           is not null as is_used,
       r.resume_from, set_config('synchronous_commit', 'off', true) as commit_mode
from advance_order_keys($1, $2) r;

-- name: add_order_change
-- parameters: tenant, endpoint, keeps retries boolean
-- index: endpoints_page or endpoints_pkey
insert into order_changes (tenant, endpoint_id, keeps_retries)
select e.tenant, e.id, $3::boolean from endpoints e where e.tenant = $1 and e.id = $2;

-- name: apply_order_change
-- parameters: endpoint, batch integer
-- index: order_changes_pkey, deliveries_to_unscheduled, deliveries_pkey
select apply_order_change($1, $2);
