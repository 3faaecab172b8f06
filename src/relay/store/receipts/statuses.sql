-- The progress of listed events.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter.

-- name: summarize_receipts
-- parameters: tenants text[], receipts uuid[]
-- index: receipts_pkey, deliveries_pkey, journal_pkey
-- Summarize each receipt's progress for the event list: count its deliveries by state, and pick one error to show.
with tenants_with_scripts as (
    select t.id from unnest($1::text[]) as t (id)
    -- A chat, which has a `credential`, can use its organization's script.
    where (select bool_or(e.transformation_revision > 0 or e.credential is not null) from endpoints e where e.tenant = t.id)
)
select r.id, r.expected, r.acked, r.reason::text as reason, r.outcome::text as outcome,
       unfinished.dead, unfinished.received, unfinished.retrying, unfinished.scheduled, r.discarded,
       coalesce(unfinished.dead_error, unfinished.retry_error) as last_error,
       r.had_cancellation is true as had_cancellation,
       unsent.canceled, unsent.replaced, r.canceled_at is not null as is_canceled,
       (select j.erased_at is not null from journal j where j.day = r.journal_day and j.receipt_id = r.id) is true as is_erased
from unnest($2::uuid[]) as wanted (id)
cross join lateral (select * from receipts r0 where r0.id = wanted.id offset 0) r
cross join lateral (
    select count(*) as canceled, count(*) filter (where delivery_state(d) = 'replaced') as replaced
    from deliveries d
    -- Read the deliveries only if some may be canceled. A script's cancellation does not set `had_cancellation`.
    where (r.had_cancellation
           or (r.acked > 0 and r.tenant = any (array(select t.id from tenants_with_scripts t))))
      and d.receipt_id = r.id
      and d.id between first_delivery_id(r.id) and last_delivery_id(r.id)
      and ended_unsent(d)
) unsent
cross join lateral (
    select count(*) filter (where d.status = 'dead') as dead,
           count(*) filter (where d.received_at is not null and d.status <> 'dead') as received,
           count(*) filter (where d.state = 'retrying') as retrying,
           count(*) filter (where d.state = 'scheduled') as scheduled,
           min(coalesce(d.last_error, d.dead_reason::text)) filter (where d.status = 'dead') as dead_error,
           min(d.last_error) filter (where d.received_at is null) as retry_error
    from (
        select d0.*, delivery_state(d0) as state from deliveries d0
        -- A closed receipt has no unfinished deliveries.
        where r.outcome is null
          and d0.tenant = r.tenant
          and d0.receipt_id = r.id
          and d0.id between first_delivery_id(r.id) and last_delivery_id(r.id)
          and d0.status in ('pending', 'in_flight', 'dead')
          and d0.discarded_at is null
          -- Skip the deliveries that are only queued for their first attempt.
          and (d0.attempts > 0 or d0.last_error is not null or d0.status = 'dead' or d0.scheduled_for > now())
        order by d0.id offset 0
    ) d
) unfinished
where r.tenant = any ($1::text[])
  and r.void_at is null;

-- name: delivery_states_among
-- parameters: receipts uuid[], endpoints uuid[]
-- index: receipts_pkey, deliveries_pkey
-- Return the distinct states of each receipt's deliveries to the endpoints. Null endpoints match all endpoints.
-- The caller has checked the receipts' tenant.
select r.id, r.outcome::text as outcome, r.canceled_at is not null as is_canceled, found.state, found.reason
from unnest($1::uuid[]) as wanted (id)
cross join lateral (select * from receipts r0 where r0.id = wanted.id offset 0) r
cross join lateral (
    select distinct delivery_state(d) as state, d.dead_reason::text as reason from deliveries d
    where d.id between first_delivery_id(r.id) and last_delivery_id(r.id)
      and d.receipt_id = r.id
      and ($2::uuid[] is null or d.endpoint_id = any ($2))
) found
where r.void_at is null;

-- name: blocking_limits
-- parameters: tenants text[], receipts uuid[]
-- index: deliveries_pkey
-- Return the limits that block each receipt, as in a delivery's `waiting_for`. A disabled endpoint gives `disabled`.
with endpoint_queue as materialized (
    -- Sample up to 100 pending deliveries per receipt.
    select d.endpoint_id, (array_agg(d.id))[1] as any_delivery, array_agg(wanted.id) as receipts,
           array_agg(d.due_at) as due_times, array_agg(d.scheduled_for > now()) as scheduled
    from unnest($2::uuid[]) as wanted (id)
    cross join lateral (
        select * from deliveries d0
        where d0.id between first_delivery_id(wanted.id) and last_delivery_id(wanted.id)
          and d0.receipt_id = wanted.id
          -- The cast rules out the index of all pending deliveries.
          and d0.status::text = 'pending'
        order by d0.id limit 100
    ) d
    where d.tenant = any ($1::text[])
    -- Check each endpoint once for its untried deliveries and once for its retries.
    group by d.endpoint_id, d.attempts = 0
)
select distinct waiting.receipt_id,
       case when waiting.due_at = parked_at() and waiting.is_scheduled is not true then 'order'
            when waiting.is_scheduled and (hold.blocked_by is null or hold.until <= waiting.due_at) then 'scheduled'
            else hold.blocked_by end as blocked_by
from endpoint_queue q
cross join lateral (
    select case when s.endpoint_status = 'active' then s.held_reason else s.endpoint_status end as blocked_by,
           case when s.endpoint_status = 'active' then s.held_until end as until
    from shown_deliveries s where s.id = q.any_delivery offset 0
) hold
cross join lateral unnest(q.receipts, q.due_times, q.scheduled) as waiting (receipt_id, due_at, is_scheduled)
where waiting.is_scheduled
   -- It waits for its turn on an ordered endpoint.
   or waiting.due_at = parked_at()
   -- The endpoint will still be blocked when the delivery is due.
   or (hold.blocked_by is not null and (hold.until is null or hold.until > waiting.due_at));
