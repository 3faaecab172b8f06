-- Re-drives and discards. Locks are always taken in the same order: deliveries, receipts, then endpoint states, each
-- by id. Leased deliveries are skipped, so these statements need no lease token.
-- A statement whose tenant can be null then works across tenants, on ids that the caller has checked.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup, hidden filter, range match, index order, run once.

-- name: lock_event
-- parameters: tenant, receipt
-- index: receipts_pkey or receipts_page
-- Keep the payload from expiring or being erased until the transaction ends.
select lock_events(array[r.id]) from receipts r where r.tenant = $1 and r.id = $2;

-- name: find_receipt
-- parameters: tenant, receipt
-- index: receipts_pkey or receipts_page, journal_pkey
select r.id, r.expected, r.type, j.source, j.erased_at is not null as erased, is_source_test(j.forwarded),
       is_from_vendor(j.tenant, j.source, j.received_at, j.forwarded), is_sealed(r.id), r.canceled_at
from receipts r
cross join lateral (
    select j0.tenant, j0.received_at, j0.source, j0.forwarded, j0.erased_at
    from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
) j
where r.tenant = $1 and r.id = $2 and r.void_at is null;

-- name: deliveries_of_receipt
-- parameters: tenant, receipt, first_delivery_id, last_delivery_id, endpoints uuid[]
-- index: deliveries_pkey
-- Return an event's deliveries to these endpoints, or to all endpoints if the list is null.
select d.id, d.endpoint_id, d.acked_at is not null as is_acked from deliveries d
where d.tenant = $tenant and d.receipt_id = $receipt and d.id between $first_delivery_id and $last_delivery_id
  and ($endpoints::uuid[] is null or d.endpoint_id = any ($endpoints))
order by d.id;

-- name: may_receive
-- parameters: tenant, endpoint, receipt
-- index: endpoints_pkey
select may_receive(e.id, $receipt::uuid) from endpoints e where e.id = $endpoint and (e.tenant = $tenant) is true;

-- name: skipping_endpoints
-- parameters: tenant, endpoints uuid[]
-- index: endpoints_pkey
-- Return those of the endpoints that are stopped, and either skip events or have a maximum age.
select e.id, e.name, case when e.status <> 'disabled' or e.when_disabled <> 'skip' then e.max_age_seconds end as max_age_seconds
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from endpoints e0 where e0.id = w.id offset 0) e
where e.tenant = $1 and (e.status = 'disabled' and e.when_disabled = 'skip'
                         or e.status::text <> 'active' and e.max_age_seconds is not null)
order by e.id;

-- name: lock_delivery
-- parameters: tenant, delivery
-- index: deliveries_pkey, endpoints_pkey, journal_pkey
-- Lock a delivery, and return the facts that decide whether a user can resend it.
select d.status::text as status, d.lease_token is not null as leased, e.removed_at is not null as removed, j.has_event,
       d.receipt_id, may_receive(e.id, d.receipt_id)
from deliveries d join endpoints e on e.id = d.endpoint_id
cross join lateral (
    select count(*) > 0 as has_event
    from journal j0 where j0.day = d.journal_day and j0.receipt_id = d.receipt_id
) j
where d.tenant = $1 and d.id = $2 and d.status <> 'void' and (j.has_event or d.dead_reason = 'event_missing')
order by d.id for no key update of d;

-- name: count_repeated_resends
-- parameters: tenant, deliveries uuid[], free_resends
-- index: deliveries_pkey
-- Count the given deliveries that have used up their free resends.
select count(*) filter (where d.tenant = $tenant and d.generation >= $free_resends) from deliveries d
where d.id = any ($deliveries::uuid[]);

-- name: count_repeated_events
-- parameters: tenant, receipts uuid[], free_removed_endpoints
-- index: deliveries_pkey, endpoints_pkey
-- Count the events that have gone to many removed endpoints. Replacing an endpoint must not renew its free resends.
select count(*) from (
    select from deliveries d
    where d.id = any ((select deliveries_of($receipts::uuid[]))::uuid[])
      and (select e.tenant = $tenant and e.removed_at is not null from endpoints e where e.id = d.endpoint_id)
    group by d.receipt_id having count(*) > $free_removed_endpoints
) repeated;

-- name: redrive_deliveries
-- parameters: tenant or null, deliveries uuid[], which text, dead_before timestamptz or null, is_bulk boolean
-- index: deliveries_pkey, endpoints_pkey, journal_pkey
-- Send deliveries again: start a new generation of each, due now and with the same id.
with held as materialized (
    select d.id, d.acked_at, d.dead_at, d.canceled_at, d.replaced_by, d.discarded_at is not null as discarded
    from deliveries d join endpoints e on e.id = d.endpoint_id
    where d.tenant = coalesce($tenant, d.tenant)
      and d.id = any ($deliveries::uuid[])
      and d.lease_token is null
      and d.status <> 'void'
      -- If the endpoint is removed concurrently, the reaper dead-letters its deliveries again.
      and e.removed_at is null
      -- The event still exists. The delivery's lock keeps it from being pruned.
      and exists (select from journal j
                  where j.day = d.journal_day and j.receipt_id = d.receipt_id and j.erased_at is null)
      and (e.source is null or may_receive(e.id, d.receipt_id))
      -- An erasure waits for a pending delivery, so a repair may still restart its retries.
      and (d.status = 'pending' or not is_sealed(d.receipt_id))
      -- Unlike the journal, this is read again after waiting for a concurrent erasure.
      and d.dead_reason is distinct from 'erased'
      and case $which::text
          when 'any' then true
          when 'unacked' then
              d.acked_at is null
              -- Skip a delivery that still waits for its first attempt.
              and (d.status <> 'pending' or d.attempts > 0)
          else  -- 'dead'
              d.status = 'dead'
              and d.discarded_at is null
              and (d.series is null or not is_outdated(d.endpoint_id, d.journal_day, d.receipt_id))
              -- Skip a delivery that failed again after it was selected.
              and ($dead_before::timestamptz is null or d.dead_at < $dead_before)
          end
    order by d.id for no key update of d
), moved as (
    update deliveries d
    set status = 'pending', generation = d.generation + 1, generation_attempts = 0,
        -- An ordered delivery waits for its turn: a parked one stays parked, and a trigger parks a finished one.
        due_at = case when d.status = 'pending' and d.due_at = parked_at() then d.due_at else now() end,
        generation_started_at = null, redriven_at = now(), received_at = null, acked_at = null, dead_reason = null,
        dead_at = null, discarded_at = null, internal_failures = null, cut_short_tries = null,
        canceled_at = null, replaced_by = null,
        bulk_generation = case when $is_bulk::boolean then d.generation + 1 end,
        last_error = case when d.status <> 'delivered' then d.last_error end
    from held h where d.id = h.id
    returning d.id, d.receipt_id, d.endpoint_id, d.generation, h.acked_at, h.dead_at, h.canceled_at, h.replaced_by,
              h.discarded
), ended as (
    insert into past_generations (delivery_id, generation, acked_at, dead_at, canceled_at, replaced_by, on_demand)
    select m.id, m.generation - 1, case when m.canceled_at is null then m.acked_at end, m.dead_at, m.canceled_at,
           m.replaced_by, true
    from moved m
)
select m.id, m.receipt_id, m.endpoint_id, e.name as consumer, m.generation, m.acked_at is not null as acked, m.discarded
from moved m join endpoints e on e.id = m.endpoint_id
order by m.id;

-- name: lock_endpoint_states
-- parameters: tenant or null, endpoints uuid[]
-- index: endpoint_state_pkey
select from endpoint_state s
where s.endpoint_id = any ($2::uuid[])
  and (select e.tenant = coalesce($1, e.tenant) from endpoints e where e.id = s.endpoint_id)
order by s.endpoint_id for no key update;

-- name: queue_behind_live
-- parameters: tenant or null, endpoints uuid[], deliveries uuid[]
-- index: endpoint_state_pkey, deliveries_pending, deliveries_pkey
-- Put deliveries that this transaction queued into their endpoint's re-drive range: see claim_order.sql.
-- Requires lock_endpoint_states. Ordered deliveries keep their due times.
--
-- If an earlier re-drive is still pending, its range grows by one microsecond and the deliveries become due in that
-- microsecond. Live events that arrived between the two re-drives thus stay outside the range.
with placed as materialized (
    select s.endpoint_id, case when b.is_pending then s.redrive_from else now() end as redrive_from,
           case when b.is_pending then s.redrive_before else now() end as due_at
    from unnest($endpoints::uuid[]) as e (id)
    cross join lateral state_of(e.id) s
    left join lateral (
        select true as is_pending from deliveries d
        where d.status = 'pending' and d.endpoint_id = s.endpoint_id
          and d.due_at >= s.redrive_from and d.due_at < s.redrive_before
        order by d.due_at limit 1
    ) b on true
), extended as (
    update endpoint_state s
    set redrive_from = p.redrive_from, redrive_before = p.due_at + interval '1 microsecond',
        looked_from = case when s.looked_from > p.due_at then p.due_at else s.looked_from end
    from placed p where s.endpoint_id = p.endpoint_id
), held as materialized (
    select d.id from deliveries d
    where d.tenant = coalesce($tenant, d.tenant) and d.id = any ($deliveries::uuid[]) and d.order_key is null
      and (d.endpoint_id, d.due_at) not in (select p.endpoint_id, p.due_at from placed p)
    order by d.id for no key update
)
update deliveries d
set due_at = (select p.due_at from placed p where p.endpoint_id = d.endpoint_id)
where d.id = any (array(select h.id from held h));

-- name: discard_dead_letters
-- parameters: tenant, deliveries uuid[], unrouted receipts uuid[], dead_before timestamptz or null
-- index: deliveries_pkey, receipts_pkey
select e.deliveries + e.events as discarded, e.closed
from end_deliveries(
    array(select d.id from deliveries d where d.id = any ($deliveries::uuid[]) and d.tenant is not distinct from $tenant),
    array(select r.id from receipts r where r.id = any ($unrouted::uuid[]) and r.tenant is not distinct from $tenant),
    'discarded', $dead_before::timestamptz) e;

-- name: lock_receipts
-- parameters: tenant, receipts uuid[]
-- index: receipts_pkey, journal_pkey
-- Lock and return the given receipts whose events are still stored.
-- The tenant comparison cannot use an index, which forces a lookup by id even in a plan made for an empty table.
-- `unrouted` marks an event that matched no rule, and `closed_unrouted` marks one that was then discarded or that had
-- no subscribers. The lock keeps the event from being pruned.
select r.id, r.type, r.journal_day, r.unrouted_at is not null as unrouted,
       r.expected = 0 and r.outcome is not null as closed_unrouted,
       r.expected = 0 and is_sealed(r.id) as is_sealed_unrouted
from receipts r
where r.id = any ($2::uuid[]) and r.tenant is not distinct from $1
  and exists (select from journal j where j.day = r.journal_day and j.receipt_id = r.id)
order by r.id for no key update;

-- name: reopen_receipts
-- parameters: tenant or null, receipts uuid[], undone_acks integer[], undone_discards integer[]
-- index: receipts_pkey
-- Reopen the receipts of re-driven deliveries, and take back those deliveries' acks and discards.
-- Requires lock_receipts.
update receipts r
set acked = r.acked - b.acks, discarded = r.discarded - b.discards, redriven = true, outcome = null, closed_at = null
from unnest($receipts::uuid[], $undone_acks::integer[], $undone_discards::integer[]) as b (id, acks, discards)
where r.id = b.id and r.tenant = coalesce($tenant, r.tenant);

-- name: tenant_rules
-- parameters: tenant
-- index: endpoints_page or endpoints_pkey
-- Return the current routing rules in the order that the gateway uses.
select v.rules,
       (select jsonb_agg(jsonb_build_array(
                   e.id, e.name, active_patterns(e), e.filter::text, e.channels, e.source, e.wildcard_sources) order by e.id)
        from endpoints e where e.tenant = $1 and e.removed_at is null)::text as rules_json
from versions v;

-- name: insert_routed_deliveries
-- parameters: tenant, deliveries uuid[], receipts uuid[], endpoints uuid[], journal_days date[], is_bulk boolean
-- index: deliveries_pkey
-- Queue deliveries of stored events to endpoints that had none.
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, redriven_at, owed_by, bulk_generation)
select d.id, d.receipt, d.endpoint, $tenant, d.day, now(), now(), pg_current_xact_id(),
       case when $is_bulk::boolean then 0 end
from unnest($deliveries::uuid[], $receipts::uuid[], $endpoints::uuid[], $journal_days::date[])
     as d (id, receipt, endpoint, day)
order by d.id;

-- name: order_routed_deliveries
-- parameters: tenant, deliveries uuid[]
-- index: deliveries_pkey
-- Park the new deliveries to ordered endpoints.
select order_deliveries(array(
    select d.id from deliveries d where d.id = any ($2::uuid[]) and d.tenant is not distinct from $1));

-- name: route_receipts
-- parameters: tenant, receipts uuid[], fan_outs integer[], rules_version
-- index: receipts_pkey
-- Record the fan-out of previously unrouted events. Requires lock_receipts.
update receipts r
set expected = b.fan_out, rules_version = $rules_version, reason = null, unrouted_at = null, discarded = 0,
    routed_at = case when r.reason is not null then now() end,
    redriven = true, outcome = null, closed_at = null
from unnest($receipts::uuid[], $fan_outs::integer[]) as b (id, fan_out)
where r.id = b.id and r.tenant is not distinct from $tenant;

-- name: close_filtered_out
-- parameters: tenant, receipts uuid[]
-- index: receipts_pkey
-- Close unrouted events that now match an endpoint's type but no filter. Requires lock_receipts.
update receipts r set reason = null, unrouted_at = null, outcome = 'no_subscribers', closed_at = clock_timestamp()
where r.id = any ($2::uuid[]) and r.tenant is not distinct from $1;

-- name: transaction_cutoff
-- parameters: tenant
-- index: deliveries_dead, receipts_unrouted
-- Return a time that is strictly later than all of a tenant's dead letters at the start of the transaction.
with dated_ahead as (
    -- A clock that was ahead may have left dead letters in the future.
    select newest from greatest(
        (select d.dead_at from deliveries d
         where d.tenant = any (array[$tenant::text]) and d.dead_at > now()
           and d.status = 'dead'
           and d.discarded_at is null
         order by d.tenant desc, d.dead_at desc, d.id desc limit 1),
        (select r.unrouted_at from receipts r
         where r.tenant = any (array[$tenant]) and r.unrouted_at > now()
           and r.unrouted_at is not null
         order by r.tenant desc, r.unrouted_at desc, r.id desc limit 1)) as newest
)
-- Round up to the next millisecond, which is the precision of API timestamps.
select date_trunc('milliseconds', case when newest > clock_timestamp() then newest else now() end)
       + interval '1 millisecond'
from dated_ahead;
