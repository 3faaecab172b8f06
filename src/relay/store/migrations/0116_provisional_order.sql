-- A large append gives its ordered deliveries provisional numbers, so only first_in_order can tell which is first.
--
-- functions: parked_at, first_in_order

select lock_alone(array['shown_deliveries'::regclass]);

create or replace view shown_deliveries as
select d.id, d.receipt_id, d.endpoint_id, d.tenant, e.name as consumer, d.status::text as status, d.attempts, d.acked_at,
       case when d.due_at = parked_at() then now() else d.due_at end as due_at,
       d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, g.blocked_by is not null as lane_held,
       g.blocked_by as held_reason,
       case when g.blocked_by not in ('endpoint_concurrency', 'dispatcher_capacity') then unblocked_at(e, s, true)
       end as held_until,
       e.removed_at is not null as endpoint_removed,
       case when d.status = 'pending' and d.due_at = parked_at() then (
           select array[f.id::text, f.receipt_id::text, (select r.event_id from receipts r where r.id = f.receipt_id)]
           from first_in_order(d.endpoint_id, d.order_key) f
           where f.id <> d.id
       ) end as awaited,
       d.script_runs
from deliveries d
join endpoints e on e.id = d.endpoint_id
join endpoint_state s on s.endpoint_id = d.endpoint_id
cross join lateral (
    select coalesce(blocking_limit(e, s, true, now()),
                    case when d.status <> 'pending' then null
                         when is_full(s) then 'endpoint_concurrency'
                         when d.due_at <= now() and s.capacity_wait_at > coalesce(s.tokens_at, '-infinity')
                             then 'dispatcher_capacity' end) as blocked_by
) g
where d.status <> 'void';
