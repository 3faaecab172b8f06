-- The facts that a diagnosis needs beyond a receipt and its deliveries.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: delivery_evidence
-- parameters: tenant, deliveries uuid[], awaited_deliveries uuid[], not_before, heartbeat_seconds, ack_seconds
-- index: deliveries_pkey, endpoints_pkey, endpoint_state_pkey, delivery_attempts_pkey, past_generations_pkey
-- Return the facts that explain why each delivery waits or failed, including its last attempt.
-- A delivery that is due at `parked_at()` waits for its turn on an ordered endpoint.
select d.id, is_pulled(e.transport) as is_pull, e.credential is not null as is_chat,
       e.status_reason as state_reason, e.when_disabled = 'skip' as skips,
       case when d.attempts = 0 and allows_first_attempts(e, s, d.id) then 'closed' else s.breaker::text end as breaker,
       d.due_at <= now() or d.due_at = parked_at() as is_due,
       (d.lease_until < now()) is true as is_lease_expired, d.internal_failures is not null as failed_internally,
       (select f.status = 'dead' from deliveries f where f.id = w.awaited) is true as awaits_dead_letter,
       (select f.scheduled_for from deliveries f where f.id = w.awaited and f.scheduled_for > now()) as awaited_until,
       e.latest_only and d.series is not null and d.redriven_at is null as is_replaceable,
       d.due_at = parked_at() and exists (
           select from recovery_tasks t where t.endpoint_id = e.id and t.holds_order offset 0) as awaits_recovery,
       (e.updated_at > d.dead_at) is true as is_endpoint_changed,
       case when d.status = 'in_flight' and d.received_at < ack.cutoff
            then d.claimed_at >= spared_from(e.id, ack.cutoff) end is true as is_spared,
       -- include: is_recoverable
       exists (select from heartbeats h
               where h.kind = 'dispatcher'
                 and h.reported_at > now() - $heartbeat_seconds * interval '1 second') as has_dispatcher,
       (select (a.attempt, a.generation, a.outcome_class = 'success', a.late, a.status_code, a.error_class, a.reason,
                a.display_url,
                exists (select from past_generations g
                        where g.delivery_id = d.id and g.generation >= a.generation and g.acked_at is not null))
        from all_attempts a
        where d.attempts > 0 and a.delivery_id = d.id and a.at >= $not_before and a.outcome_class <> 'deferred'
        order by a.attempt desc, a.at desc limit 1) as last_attempt
from unnest($deliveries::uuid[], $awaited_deliveries::uuid[]) as w (id, awaited)
cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
cross join lateral (select * from endpoints e0 where e0.id = d.endpoint_id offset 0) e
cross join lateral state_of(d.endpoint_id) s
cross join (select now() - $ack_seconds::double precision * interval '1 second' as cutoff) ack
where d.tenant = $tenant;
