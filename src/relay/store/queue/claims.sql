-- Lease due deliveries. A claim never waits: it skips locked endpoints and rows.
--
-- PostgreSQL sets up a statement's whole plan on each execution, and for a few deliveries that is most of the cost. The
-- common case therefore has its own small statement, and both read events only from today's journal partition.
--
-- Both return one row per leased delivery, and one row with null delivery columns for each other endpoint that has
-- pending deliveries. `seconds` is the time until the endpoint should be visited again. `written_by` is the low 32 bits
-- of the id of the transaction that appended the event, and `queued_by` of a later one that queued the delivery, if
-- any. Both are valid on `timeline` and precede `before_xid`.
--
-- In `endpoint_state`, `looked_from` is the due time from which claims read the queue (see scans.sql).
-- `found_closed_at` and `found_closed_reason` record that a limit blocks the endpoint, whereas a `closed` circuit
-- breaker blocks nothing.

-- name: claim_unblocked
-- parameters: endpoints, busy, windows, shares, token, lease_seconds, quorum
-- index: deliveries_pending, deliveries_pkey, endpoints_pkey, endpoint_state_pkey
-- Lease up to each endpoint's share of due deliveries, and spend its rate limit tokens. Return no rows if any endpoint
-- is or recently was blocked, has a bulk re-drive, or is in use by another claim: those need `claim_deliveries`.
with locked as materialized (
    -- include: lock_unblocked_endpoints
), picked as materialized (
    select l.*, p.*, date_part('epoch', (
               select d.due_at from deliveries d
               where d.status = 'pending' and d.endpoint_id = l.endpoint_id
                 and d.due_at >= coalesce(p.first_due, l.scan_from)
               order by d.due_at offset p.rows limit 1
           ) - now()) as seconds
    from locked l
    cross join lateral (
        select array_agg(q.id) as ids, count(*) as rows, min(q.due_at) as first_due, max(q.due_at) as last_due
        from (
            select d.id, d.due_at from deliveries d
            where d.status = 'pending' and d.endpoint_id = l.endpoint_id and d.due_at between l.scan_from and now()
            order by d.due_at limit l.max_rows
            for no key update skip locked
        ) q
    ) p
    where (select count(*) from locked) = cardinality($endpoints)
), leased as (
    -- Comparing the status as text forces a lookup by id, even in a plan that was made for a short queue.
    update deliveries d
    set status = 'in_flight', lease_token = $token, lease_until = now() + $lease_seconds * interval '1 second',
        claimed_at = now(), attempts = d.attempts + 1, generation_attempts = d.generation_attempts + 1,
        generation_started_at = coalesce(d.generation_started_at, now())
    where d.id = any (array(select unnest(p.ids) from picked p)) and d.status::text = 'pending'
    returning d.id, d.receipt_id, d.endpoint_id, d.journal_day, d.attempts, d.generation, d.generation_attempts,
              d.generation_started_at, d.owed_by, d.internal_failures, d.cut_short_tries
), spent as (
    -- include: spend_tokens
)
select p.endpoint_id, p.rows, p.seconds, p.is_suspect, p.rows >= p.slots as is_full, p.revision, p.sign_with_previous,
       p.starts_from_demand,
       d.id, d.receipt_id, d.journal_day, d.attempts, d.generation, d.generation_attempts, now() as claimed_at,
       date_part('epoch', now() - d.generation_started_at) as generation_age, d.internal_failures, d.cut_short_tries,
       d.owed_by::xid as queued_by, j.*,
       (select case when $quorum::boolean then wal_timeline() else 0 end) as timeline,
       (select pg_snapshot_xmax(pg_current_snapshot())) as before_xid
from picked p
left join leased d on d.endpoint_id = p.endpoint_id
left join lateral claimed_event(current_date, d.receipt_id) j on true;

-- name: claim_deliveries
-- parameters: endpoints, busy, windows, shares, stuck_endpoints, token, lease_seconds, use_breaker,
--             timeout_seconds, probe_grace_seconds, quorum
-- index: deliveries_pending, deliveries_pkey, endpoints_pkey, endpoint_state_pkey
-- Lease due deliveries from endpoints in any state, and record which limits block them or made deliveries wait.
with visited as (
    -- Read each endpoint's state without a lock. A suspect endpoint gets one slot, unless it starts from demand or
    -- first attempts pass its open circuit breaker.
    select r.endpoint_id, r.max_rows, v.*
    from unnest($endpoints::uuid[], $busy::integer[], $windows::integer[], $shares::integer[])
        as r (endpoint_id, busy, window_size, max_rows)
    cross join lateral (
        select d.due_at, s.looked_from as seen_from, s.claimed_second, s.found_closed_reason as marked_block,
               is_suspect(s, $use_breaker, now()) as is_suspect, starts_from_demand(e, s),
               least(e.max_in_flight, r.window_size) - r.busy as slots,
               blocking_limit(e, s, b.applies, now()) as blocked_by,
               claimable_at(e, s, d.due_at, b.applies) as claimable_at,
               e.removed_at is null and not is_pulled(e.transport) as is_pushed
        from state_of(r.endpoint_id) s
        cross join lateral (
            select p.due_at from deliveries p
            where p.status = 'pending' and p.endpoint_id = r.endpoint_id
              and p.due_at >= coalesce(s.looked_from, '-infinity')
            order by p.due_at limit 1
        ) d
        join endpoints e on e.id = r.endpoint_id
        cross join lateral (select $use_breaker and not has_first_attempts(e, s) as applies offset 0) b
        offset 0
    ) v
    where v.is_pushed
), checked as (
    -- Apply this process's concurrency limit for each endpoint.
    select v.endpoint_id, v.due_at, v.seen_from, v.claimed_second, v.marked_block, v.is_suspect, v.claimable_at,
           case when v.is_suspect and not v.starts_from_demand then 1 else v.slots end as slots,
           v.starts_from_demand, least(v.max_rows, v.slots) as max_rows,
           coalesce(v.blocked_by, case when v.slots <= 0 then 'endpoint_concurrency' end) as blocked_by
    from visited v
), locked as (
    -- Lock the endpoints to claim from, and those whose block is not marked yet, and read their state again.
    -- Concurrency limits apply per process, so they are marked only for stuck endpoints. `probe_until` is set if this
    -- claim probes.
    select c.endpoint_id, c.due_at, c.seen_from, c.claimed_second, c.is_suspect, c.claimable_at, c.slots, c.blocked_by, l.*,
           c.starts_from_demand, c.due_at <= now() and c.blocked_by is null and l.tokens is null as is_contended,
           case when c.blocked_by is not null or l.is_blocked is not false then 0
                when l.probe_until is not null then least(c.max_rows, 1)
                when l.is_open then least(c.max_rows, floor(l.tokens + 1e-9)) * l.is_connected::integer
                else least(c.max_rows, c.slots, floor(l.tokens + 1e-9)) end::integer as share
    from checked c
    left join lateral (
        select e.revision, e.previous_secret_expires_at > now() as sign_with_previous,
               available_tokens(e, s, now()) as tokens,
               blocking_limit(e, s, false, now()) is not null as is_blocked,
               $use_breaker and s.breaker <> 'closed' as is_open, is_connected(s.last_error),
               case when c.blocked_by <> coalesce(s.found_closed_reason, '') then e.name end as newly_blocked,
               case when not $use_breaker or s.breaker = 'closed' then null
                    when s.breaker = 'half_open' and s.probe_until > now() then null
                    when s.breaker = 'open' and next_probe_at(s) > now() then null
                    else now() + (coalesce(e.timeout_seconds, $timeout_seconds) + $probe_grace_seconds)
                                 * interval '1 second'
               end as probe_until,
               case when s.found_closed_at is not null or s.tokens < 1 or s.past_blocks is not null then
                   blocks_until(e, s, c.due_at, now())
               end as past_blocks,
               s.looked_from as scan_from, s.redrive_from, s.redrive_before, s.redrive_turn,
               case when has_priorities(s) then s end as state
        from endpoint_state s
        join endpoints e on e.id = c.endpoint_id
        where s.endpoint_id = c.endpoint_id and s.claimed_second >= c.claimed_second and c.due_at <= now()
          and (c.blocked_by is null
               or c.blocked_by <> coalesce(c.marked_block, '')
                  and (c.blocked_by <> 'endpoint_concurrency' or c.endpoint_id = any ($stuck_endpoints::uuid[])))
        for no key update of s skip locked
    ) l on true
), picked as materialized (
    -- Take each share in due order, except that bulk re-drives yield to other deliveries: see claim_order. At a
    -- failing endpoint, choose_deliveries can put others first. Only its choice passes an open circuit breaker.
    select h.*, f.*, p.*,
           case when h.past_blocks is null or p.rows = 0 then 0
                when h.is_open and h.probe_until is null
                    then record_deferrals(p.ids, array(select b from unnest(h.past_blocks) b where b.reason <> 'breaker'))
                else record_deferrals(p.ids, h.past_blocks) end as deferrals
    from locked h
    cross join lateral choose_deliveries(h.state, nullif(h.share, 0), h.is_open, h.probe_until is not null) f
    cross join lateral (
        select array_agg(q.id) as ids, count(*)::integer as rows,
               claimed_before(min(q.due_at), max(q.due_at)) as all_before
        from (
            select d.id, d.due_at
            from unnest(f.first_ids) as i (id)
            cross join lateral (
                select p.id, p.due_at from deliveries p
                where p.id = i.id and p.status::text = 'pending' and p.due_at <= now()
                for no key update skip locked
            ) d
            union all
            select d.id, d.due_at
            from claim_order(h.redrive_from, h.redrive_before, h.redrive_turn, h.share) o
            cross join lateral (
                select p.id, p.due_at from deliveries p
                where p.status = 'pending' and p.endpoint_id = h.endpoint_id and p.due_at <= now()
                  and p.due_at >= greatest(h.due_at, o.due_from) and p.due_at < o.due_before
                  and (p.id = any (f.first_ids)) is not true
                order by p.due_at offset o.skip limit o.take
                for no key update skip locked
            ) d
            where not h.is_open
            limit h.share
        ) q
    ) p
), leased as (
    -- Comparing the status as text forces a lookup by id, even in a plan that was made for a short queue.
    update deliveries d
    set status = 'in_flight', lease_token = $token, lease_until = now() + $lease_seconds * interval '1 second',
        claimed_at = now(), attempts = d.attempts + 1, generation_attempts = d.generation_attempts + 1,
        generation_started_at = coalesce(d.generation_started_at, now()),
        has_omitted_history = case when not keeps_history() and exists (
            select from picked p cross join unnest(p.past_blocks) b
            where p.endpoint_id = d.endpoint_id and b.until > greatest(d.due_at, d.claimed_at, d.redriven_at)
        ) then true else d.has_omitted_history end
    where d.id = any (array(select unnest(p.ids) from picked p)) and d.status::text = 'pending'
    returning d.id, d.receipt_id, d.endpoint_id, d.journal_day, d.attempts, d.generation, d.generation_attempts,
              d.generation_started_at, d.owed_by, d.internal_failures, d.cut_short_tries
), updated as (
    -- Spend a rate limit token per delivery, start the circuit breaker's probe, or mark the block.
    update endpoint_state s
    set tokens = case when p.rows > 0 then p.tokens - p.rows else s.tokens end,
        tokens_at = case when p.rows > 0 then next_tokens_at(s.tokens_at, now()) else s.tokens_at end,
        breaker = case when p.rows > 0 and p.probe_until is not null then 'half_open' else s.breaker end,
        probe_token = case when p.rows > 0 and p.probe_until is not null then $token else s.probe_token end,
        probe_until = case when p.rows > 0 and p.probe_until is not null then p.probe_until else s.probe_until end,
        probe_requests = case when p.first_ids is null then s.probe_requests else p.next_requests end,
        probe_search.probed_early_at = case when p.rows > 0 and p.probe_until is not null and s.cooldown_until > now()
                                            then now() else (s.probe_search).probed_early_at end,
        full_at = case when p.rows = 0 then s.full_at when p.rows >= p.slots then now() end,
        -- Keep `looked_from` if it was rewound during this claim. Re-drives and priorities break the due order.
        looked_from = case when p.rows = 0 or p.scan_from < p.seen_from then p.scan_from
                           when p.redrive_from is null and p.first_ids is null then greatest(p.all_before, p.scan_from)
                           else greatest(least(p.all_before, p.due_at), p.scan_from) end,
        redrive_from = case when p.redrive_from is null then null
                            when is_redriving(p.endpoint_id, p.redrive_from, p.redrive_before) then p.redrive_from end,
        redrive_turn = (s.redrive_turn + p.rows) % 10,
        claimed_second = claimed_second(s.claimed_second, now()),
        past_blocks = p.past_blocks,
        found_closed_at = case when p.newly_blocked is not null then now() end,
        found_closed_reason = case when p.newly_blocked is not null then p.blocked_by end
    from picked p
    where s.endpoint_id = p.endpoint_id and s.claimed_second >= p.claimed_second
      and (p.rows > 0 or p.newly_blocked is not null)
), revisits as materialized (
    -- This still sees the leased deliveries as pending, so it skips as many.
    select p.*, extract(epoch from case when p.rows = 0 then p.claimable_at else (
               select d.due_at from deliveries d
               where d.status = 'pending' and d.endpoint_id = p.endpoint_id and d.due_at >= p.due_at
               order by d.due_at offset p.rows limit 1
           ) end - now())::double precision as seconds
    from picked p
)
select r.endpoint_id, r.rows, r.seconds, r.is_suspect, r.rows > 0 and r.rows >= r.slots as is_full, r.revision,
       r.sign_with_previous is true as sign_with_previous, r.blocked_by, r.newly_blocked, r.is_contended, r.deferrals,
       r.is_free, r.is_open, r.starts_from_demand,
       d.id, d.receipt_id, d.journal_day, d.attempts, d.generation, d.generation_attempts, now() as claimed_at,
       date_part('epoch', now() - d.generation_started_at) as generation_age, d.internal_failures, d.cut_short_tries,
       d.owed_by::xid as queued_by, j.*,
       (select case when $quorum::boolean then wal_timeline() else 0 end) as timeline,
       (select pg_snapshot_xmax(pg_current_snapshot())) as before_xid
from revisits r
left join leased d on d.endpoint_id = r.endpoint_id
left join lateral claimed_event(current_date, d.receipt_id) j on true;

-- name: read_claimed_events
-- parameters: journal_day date[], receipts uuid[]
-- index: journal_pkey
-- Read the events that a claim did not find in today's partition.
select r.receipt_id, j.*
from unnest($1::date[], $2::uuid[]) as r (day, receipt_id)
cross join lateral claimed_event(r.day, r.receipt_id) j;

-- name: read_claimed_payloads
-- parameters: journal_day date[], receipts uuid[]
-- index: journal_pkey
-- Read the payloads that were too large to be returned with a claim.
select r.receipt_id, j.payload
from unnest($1::date[], $2::uuid[]) as r (day, receipt_id)
cross join lateral event_to_send(r.day, r.receipt_id) j;

-- name: mark_capacity_waits
-- parameters: endpoints uuid[]
-- index: endpoint_state_pkey, deliveries_pending
-- Record that these endpoints wait for a dispatcher's capacity and not for their own concurrency limit. The next claim
-- ends the wait, because it advances `tokens_at`.
with locked as materialized (
    select s.endpoint_id
    from unnest($1::uuid[]) as w (endpoint_id)
    cross join lateral (
        select s0.endpoint_id from endpoint_state s0
        where s0.endpoint_id = w.endpoint_id and now() >= (
            select d.due_at from deliveries d
            where d.status = 'pending' and d.endpoint_id = w.endpoint_id
              and d.due_at >= coalesce(s0.looked_from, '-infinity')
            order by d.due_at limit 1)
        for no key update skip locked
    ) s
)
update endpoint_state s set capacity_wait_at = now(), full_at = null
where s.endpoint_id = any (array(select l.endpoint_id from locked l));
