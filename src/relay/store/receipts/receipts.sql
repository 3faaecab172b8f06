-- Receipts, deliveries and attempts. Every statement filters by tenant or takes ids that were already checked against
-- the tenant.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter.

-- name: get_receipt
-- parameters: tenant, id, journal_day
-- index: receipts_pkey or receipts_page, journal_pkey
-- include: one_receipt
;

-- name: get_receipt_and_closed_deliveries
-- parameters: tenant, id, journal_day, first_delivery_id, last_delivery_id, credentials_version bigint or null
-- index: receipts_pkey or receipts_page, journal_pkey, deliveries_pkey, endpoints_pkey
-- Return a receipt's columns before those of each delivery. An open receipt has one row, with a null delivery.
-- Return nothing if the credentials have changed since the given version.
--
-- The deliveries have the columns of receipt_deliveries, but only a `delivered` row's are complete. Such a row waits for
-- nothing, and the limits in shown_deliveries would cost more than the rest of this statement.
with receipt as materialized (
    -- include: one_receipt
)
select receipt.*, null as delivery_columns,
       d.id, d.receipt_id, d.endpoint_id, e.name as consumer, d.status::text as status, d.attempts, d.acked_at, d.due_at,
       d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, e.removed_at is not null as endpoint_removed, d.script_runs,
       null as held_reason, null as held_until, null as awaited, null as receipt_ending,
       (d.state, d.scheduled_for, false) as state_and_schedule,
       case when d.state = 'delivered' then ack_of(d.acks, d.generation, d.endpoint_id) end as ack,
       -- include: cancellation
       d.has_omitted_history is true as history_omitted
from receipt
left join lateral (
    select d0.*, delivery_state(d0) as state from deliveries d0
    where receipt.outcome is not null
      and d0.id between $first_delivery_id and $last_delivery_id and d0.receipt_id = $id and d0.status::text <> 'void'
    offset 0
) d on true
left join lateral (select e0.name, e0.status, e0.removed_at from endpoints e0 where e0.id = d.endpoint_id offset 0) e on true
where $credentials_version::bigint is null or $credentials_version = (select v.credentials from versions v)
order by d.id;

-- name: receipt_deliveries
-- parameters: tenant, receipt, first_delivery_id, last_delivery_id
-- index: deliveries_pkey
select d.*,
       -- include: delivery_state
       -- include: cancellation
       -- include: history_omitted
from shown_deliveries d
where d.tenant = $tenant and d.id between $first_delivery_id and $last_delivery_id and d.receipt_id = $receipt
order by d.id;

-- name: get_delivery
-- parameters: tenant, id
-- index: deliveries_pkey
select d.*,
       -- include: delivery_state
       -- include: cancellation
       -- include: history_omitted
from shown_deliveries d where d.tenant = $1 and d.id = $2;

-- name: oldest_waiting
-- parameters: tenant, endpoints uuid[]
-- index: deliveries_pkey
-- Return the delivery that has waited longest at each endpoint.
select d.*,
       -- include: delivery_state
       -- include: cancellation
       -- include: history_omitted
from unnest($2::uuid[]) as e (id)
cross join lateral (select b.id from oldest_backlog(e.id, 1) b order by b.id limit 1) oldest
cross join lateral (select * from shown_deliveries d0 where d0.id = oldest.id offset 0) d
where d.tenant = $1;

-- name: past_generations
-- parameters: deliveries uuid[]
-- index: past_generations_pkey, deliveries_pkey
-- Return the generations that a re-drive ended. The caller has checked the deliveries' tenant.
-- A delivery that was re-driven very often shows its latest 10,000.
select g.delivery_id, g.redriven_at, g.acked_at, g.dead_at, g.canceled_at, g.replaced_by,
       case when g.acked_at is not null and not is_canceled(d.script_runs, g.generation)
            then ack_of(d.acks, g.generation, d.endpoint_id) end as ack
from unnest($1::uuid[]) as wanted (id)
cross join lateral (select * from deliveries d0 where d0.id = wanted.id offset 0) d
cross join lateral (
    select * from past_generations g0 where g0.delivery_id = d.id order by g0.generation desc limit 10000
) g
order by g.delivery_id, g.redriven_at;

-- name: closed_receipts
-- parameters: receipts uuid[]
-- index: receipts_pkey
-- Return the given receipts that have an outcome.
-- The caller has checked the receipts' tenant.
select r.id from receipts r where r.id = any ($1::uuid[]) and r.outcome is not null;

-- name: delivery_attempts
-- parameters: delivery_id, not_before, limit
-- index: delivery_attempts_pkey
-- Return a delivery's attempts and deferrals, newest first.
-- The caller has checked the delivery's tenant. An attempt is never older than its delivery.
-- The limit bounds the response for a delivery that was re-driven very often.
select a.attempt, a.generation, a.at, a.outcome_class::text as outcome_class, a.reason, a.deferred_for_ms,
       a.status_code, a.error_class, a.snippet, a.wait_ms, a.connect_ms, a.send_ms, a.first_byte_ms, a.total_ms,
       a.display_url, a.response_headers
from all_attempts a
where a.delivery_id = $delivery_id and a.at >= $not_before
order by a.at desc, a.attempt desc
limit $limit;

-- name: delivery_event
-- parameters: tenant, receipt, journal_day, endpoint
-- index: journal_pkey, endpoints_pkey
-- Return the facts about a delivery's event and endpoint that describe its request.
select j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type, j.payload_sha256, j.forwarded, j.hops,
       j.source, j.schema, is_test_event(j.source) or is_source_test(j.forwarded) as is_test,
       j.erased_at is not null as is_erased,
       (select e.updated_at from endpoints e where e.id = $endpoint) as endpoint_updated_at,
       (select e.sign_as_vendor from endpoints e where e.id = $endpoint) is true as is_for_handler
from journal j where j.tenant = $tenant and j.day = $journal_day and j.receipt_id = $receipt;
