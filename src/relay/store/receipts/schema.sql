-- The view behind lists of deliveries.

-- The deliveries that users can see, each with its endpoint's name (`consumer`) and the reason why it waits:
--
--   lane_held    Whether a limit blocks it. `held_reason` names the limit, and `held_until` is its end, if known.
--   awaited      For a parked delivery, the delivery, receipt and event ID that are first in its ordering key.
create view shown_deliveries as
select d.id, d.receipt_id, d.endpoint_id, d.tenant, e.name as consumer, d.status::text as status, d.attempts,
       d.acked_at, case when d.due_at = parked_at() then now() else d.due_at end as due_at,
       d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, g.blocked_by is not null as lane_held,
       g.blocked_by as held_reason,
       case when g.blocked_by is null or g.blocked_by in ('endpoint_concurrency', 'dispatcher_capacity') then null
            when d.attempts = 0 and allows_first_attempts(e, s, d.id) then unblocked_at(e, s, false)
            else unblocked_at(e, s, true) end as held_until,
       e.removed_at is not null as endpoint_removed,
       case when d.status = 'pending' and d.due_at = parked_at() then (
           select array[f.id::text, f.receipt_id::text, (select r.event_id from receipts r where r.id = f.receipt_id)]
           from first_in_order(d.endpoint_id, d.order_key) f
           where f.id <> d.id
       ) end as awaited,
       d.script_runs
from deliveries d
join endpoints e on e.id = d.endpoint_id
cross join lateral state_of(d.endpoint_id) s
cross join lateral (
    select coalesce(case when d.attempts = 0 and allows_first_attempts(e, s, d.id)
                         then blocking_limit(e, s, false, now())
                         else blocking_limit(e, s, true, now()) end,
                    case when d.status <> 'pending' then null
                         when is_full(s) then 'endpoint_concurrency'
                         when d.due_at <= now() and s.capacity_wait_at > coalesce(s.tokens_at, '-infinity')
                             then 'dispatcher_capacity' end) as blocked_by
) g
where d.status <> 'void';
