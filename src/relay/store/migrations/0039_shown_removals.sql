-- A delivery that is shown says whether its endpoint is still there: what died before a removal keeps its reason.
create or replace view shown_deliveries as
select d.id, d.receipt_id, d.endpoint_id, d.tenant, e.name as consumer, d.status::text as status, d.attempts, d.acked_at,
       d.due_at, d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, g.gate is not null as lane_held, g.gate as held_reason,
       case when g.gate <> 'endpoint_concurrency' then opens_at(e, s, true) end as held_until,
       e.removed_at is not null as endpoint_removed
from deliveries d
join endpoints e on e.id = d.endpoint_id
join endpoint_state s on s.endpoint_id = d.endpoint_id
cross join lateral (
    select coalesce(closed_by(e, s, true, now()),
                    case when d.status = 'pending' and is_full(s) then 'endpoint_concurrency' end) as gate
) g
where d.status <> 'void';
