-- functions: next_probe_at, blocking_limit, unblocked_at, available_tokens

-- Only triggers call these functions, and a trigger follows a rename.
alter function note_dead_letter rename to count_dead_letter;
alter function note_unrouted_anew rename to recount_unrouted_event;
alter function refuse_rewriting rename to reject_audit_change;
alter function refuse_second_state rename to reject_duplicate_state;

-- Call blocking_limit and unblocked_at instead of the retired closed_by and opens_at. The columns do not change.
-- This locks only the view, whereas lock_alone would also lock its tables.
create or replace view shown_deliveries as
select d.id, d.receipt_id, d.endpoint_id, d.tenant, e.name as consumer, d.status::text as status, d.attempts, d.acked_at,
       case when d.due_at = parked_at() then now() else d.due_at end as due_at,
       d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, g.blocked_by is not null as lane_held,
       g.blocked_by as held_reason,
       case when g.blocked_by <> 'endpoint_concurrency' then unblocked_at(e, s, true) end as held_until,
       e.removed_at is not null as endpoint_removed,
       case when d.status = 'pending' and d.due_at = parked_at() then (
           select array[f.id::text, f.receipt_id::text, (select r.event_id from receipts r where r.id = f.receipt_id)]
           from (select f0.id, f0.receipt_id from deliveries f0
                 where f0.endpoint_id = d.endpoint_id and f0.order_key = d.order_key
                   and f0.status in ('pending', 'in_flight', 'dead')
                 order by f0.status = 'dead' or f0.due_at = parked_at(), f0.order_no limit 1) f
           where f.id <> d.id
       ) end as awaited
from deliveries d
join endpoints e on e.id = d.endpoint_id
join endpoint_state s on s.endpoint_id = d.endpoint_id
cross join lateral (
    select coalesce(blocking_limit(e, s, true, now()),
                    case when d.status = 'pending' and is_full(s) then 'endpoint_concurrency' end) as blocked_by
) g
where d.status <> 'void';
