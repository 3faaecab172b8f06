-- Lease due deliveries.

-- name: claim_deliveries
-- parameters: endpoints uuid[], busy integer[], windows integer[], stuck endpoints uuid[], suspect_limit integer,
--             batch integer, token uuid, lease_seconds double precision, breaker boolean,
--             timeout_seconds double precision, probe_grace_seconds double precision, quorum boolean
-- index: deliveries_pending, deliveries_pkey, endpoints_pkey, endpoint_state_pkey
-- Lease the given endpoints' due deliveries under the token. A claim never waits: it skips locked endpoints and rows.
--
-- Return one row per leased delivery, and one row with null delivery columns for each other endpoint that has pending
-- deliveries. `seconds` is the time until the endpoint should be visited again. `written_by` is the low 32 bits of the
-- id of the transaction that queued the delivery. It is valid on `timeline` and precedes `before_xid`.
with visited as (
    -- Read each endpoint's state without a lock. A suspect endpoint gets one slot at most: see is_doubtful.
    select r.endpoint_id, v.*
    from unnest($1::uuid[], $2::integer[], $3::integer[]) as r (endpoint_id, busy, window_size)
    cross join lateral (
        select d.due_at, s.looked_from as seen_from, s.claimed_second, s.found_closed_reason,
               is_doubtful(s, $9, now()) as is_suspect,
               least(e.max_in_flight, r.window_size) - r.busy as slots, closed_by(e, s, $9, now()) as blocked_by,
               claimable_at(e, s, d.due_at, $9) as claimable_at, e.removed_at is null and e.transport <> 'pull' as is_pushed
        from state_of(r.endpoint_id) s
        cross join lateral (
            select p.due_at from deliveries p
            where p.status = 'pending' and p.endpoint_id = r.endpoint_id
              and p.due_at >= coalesce(s.looked_from, '-infinity')
            order by p.due_at limit 1
        ) d
        join endpoints e on e.id = r.endpoint_id
        offset 0
    ) v
    where v.is_pushed
), checked as (
    -- Apply this process's concurrency limits: one per endpoint, and one for all suspect endpoints together.
    select v.endpoint_id, v.due_at, v.seen_from, v.claimed_second, v.found_closed_reason, v.is_suspect, v.claimable_at,
           case when v.is_suspect then 1 else v.slots end as slots,
           case when v.blocked_by is not null then v.blocked_by
                when v.slots <= 0 or v.is_suspect and $5 < count(*) filter (
                    where v.is_suspect and v.slots > 0 and v.blocked_by is null and v.due_at <= now()
                ) over (rows unbounded preceding) then 'endpoint_concurrency'
           end as blocked_by
    from visited v
), locked as (
    -- Lock the endpoints to claim from, and those whose block is not marked yet, and read their state again.
    -- Concurrency limits apply per process, so they are marked only for stuck endpoints.
    select c.endpoint_id, c.due_at, c.seen_from, c.claimed_second, c.is_suspect, c.claimable_at, c.slots, c.blocked_by, l.*,
           c.due_at <= now() and c.blocked_by is null and l.tokens is null as is_contended,
           case when c.blocked_by is not null or l.is_blocked is not false then 0
                when l.probe_until is not null then 1
                else least(c.slots, floor(l.tokens + 1e-9)) end::integer as capacity
    from checked c
    left join lateral (
        select e.revision, e.previous_secret_expires_at > now() as sign_with_previous,
               available_tokens(e, s, now()) as tokens, closed_by(e, s, $9, now()) is not null as is_blocked,
               case when c.blocked_by <> coalesce(s.found_closed_reason, '') then e.name end as newly_blocked,
               case when $9 and s.breaker <> 'closed' then
                   now() + (coalesce(e.timeout_seconds, $10) + $11) * interval '1 second'
               end as probe_until,
               case when s.found_closed_at is not null or s.tokens < 1 or s.past_blocks is not null then
                   blocks_until(e, s, c.due_at, now())
               end as past_blocks,
               s.looked_from, s.redrive_from, s.redrive_before, s.redrive_turn
        from endpoint_state s
        join endpoints e on e.id = c.endpoint_id
        where s.endpoint_id = c.endpoint_id and s.claimed_second >= c.claimed_second and c.due_at <= now()
          and (c.blocked_by is null
               or c.blocked_by <> coalesce(c.found_closed_reason, '')
                  and (c.blocked_by <> 'endpoint_concurrency' or c.endpoint_id = any ($4::uuid[])))
        for no key update of s skip locked
    ) l on true
), shares as (
    -- Divide the batch equally. The first endpoints get the remainder.
    select l.*, case when l.capacity = 0 then 0 else least(
               l.capacity,
               ($6 + count(*) filter (where l.capacity > 0) over () - count(*) filter (where l.capacity > 0) over earlier)
                   / count(*) filter (where l.capacity > 0) over ())
           end::integer as share
    from locked l
    window earlier as (rows unbounded preceding)
), picked as materialized (
    -- Take each share in due order, except that bulk re-drives yield to other deliveries: see claim_order.
    select h.*, p.*,
           case when h.past_blocks is null or p.rows = 0 then 0 else record_deferrals(p.ids, h.past_blocks) end as deferrals
    from shares h
    cross join lateral (
        -- A new delivery is due from the start of its transaction, so it can become visible after later ones.
        select array_agg(q.id) as ids, count(*)::integer as rows,
               least(max(q.due_at), greatest(min(q.due_at), now() - interval '10 seconds') - interval '1 second')
                   as all_before
        from (
            select d.id, d.due_at
            from claim_order(h.redrive_from, h.redrive_before, h.redrive_turn, h.share) o
            cross join lateral (
                select p.id, p.due_at from deliveries p
                where p.status = 'pending' and p.endpoint_id = h.endpoint_id and p.due_at <= now()
                  and p.due_at >= greatest(h.due_at, o.due_from) and p.due_at < o.due_before
                order by p.due_at offset o.skip limit o.take
                for no key update skip locked
            ) d
            limit h.share
        ) q
    ) p
), leased as (
    -- Comparing the status as text forces a lookup by id, even in a plan that was made for a short queue.
    update deliveries d
    set status = 'in_flight', lease_token = $7, lease_until = now() + $8 * interval '1 second', claimed_at = now(),
        attempts = d.attempts + 1, generation_attempts = d.generation_attempts + 1,
        generation_started_at = coalesce(d.generation_started_at, now())
    where d.id = any (array(select unnest(p.ids) from picked p)) and d.status::text = 'pending'
    returning d.id, d.receipt_id, d.endpoint_id, d.journal_day, d.attempts, d.generation, d.generation_attempts,
              d.generation_started_at, d.owed_by, d.internal_failures, d.cut_short_tries
), updated as (
    -- Spend a rate limit token per delivery, start the circuit breaker's probe, or mark the block.
    update endpoint_state s
    set tokens = case when p.rows > 0 then p.tokens - p.rows else s.tokens end,
        tokens_at = case when p.rows > 0 then looked_at(s.tokens_at, now()) else s.tokens_at end,
        breaker = case when p.rows > 0 and p.probe_until is not null then 'half_open' else s.breaker end,
        probe_token = case when p.rows > 0 and p.probe_until is not null then $7 else s.probe_token end,
        probe_until = case when p.rows > 0 and p.probe_until is not null then p.probe_until else s.probe_until end,
        full_at = case when p.rows = 0 then s.full_at when p.rows >= p.slots then now() end,
        -- Keep `looked_from` if it was rewound during this claim. A re-drive's deliveries are not taken in due order.
        looked_from = case when p.rows = 0 or p.looked_from < p.seen_from then p.looked_from
                           when p.redrive_from is null then greatest(p.all_before, p.looked_from)
                           else greatest(least(p.all_before, p.due_at), p.looked_from) end,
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
select r.endpoint_id, r.rows, r.seconds, r.blocked_by, r.newly_blocked, r.is_contended, r.is_suspect, r.deferrals,
       r.rows > 0 and r.rows >= r.slots as is_full, r.revision, r.sign_with_previous is true as sign_with_previous,
       d.id, d.receipt_id, d.attempts, d.generation, d.generation_attempts, now() as claimed_at,
       date_part('epoch', now() - d.generation_started_at) as generation_age,
       coalesce(d.internal_failures, 0) as internal_failures, coalesce(d.cut_short_tries, 0) as cut_short_tries,
       j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type, j.payload, j.payload_sha256,
       j.forwarded, j.hops, date_part('epoch', now() - j.committed_at) as event_age,
       coalesce(d.owed_by::xid, j.written_by) as written_by,
       (select case when $12::boolean then wal_timeline() else 0 end) as timeline,
       (select pg_snapshot_xmax(pg_current_snapshot())::text::bigint) as before_xid
from revisits r
left join leased d on d.endpoint_id = r.endpoint_id
left join lateral (
    select *, j0.xmin as written_by from journal j0
    where j0.day = d.journal_day and j0.receipt_id = d.receipt_id and j0.erased_at is null offset 0
) j on true;
