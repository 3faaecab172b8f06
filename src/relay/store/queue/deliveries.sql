-- The delivery queue: claims and leases.

-- name: claim_due
-- parameters: after_endpoint uuid, batch integer, token uuid, lease_seconds double precision, endpoints uuid[],
--             busy integer[], windows integer[], default window integer, suspect_limit integer,
--             stuck endpoints uuid[], breaker boolean, timeout_seconds double precision,
--             probe_grace_seconds double precision, narrow boolean, announced uuid[], quorum boolean
-- index: deliveries_pending, deliveries_pkey
-- Lease due deliveries under the given token, visiting endpoints round-robin from the given one. At most 512 endpoints
-- are visited, of which at most 64 are unblocked. Each gets an equal share of the batch, in due order, except that
-- bulk re-drives yield to other deliveries (see functions/claim_order.sql). Blocked and pull endpoints are skipped.
--
-- The result always has at least one row, with null delivery columns if nothing was due. `last_endpoint` is the next
-- cursor, or null if every endpoint was visited. If the batch fills early, the cursor resumes at the first endpoint
-- that missed its share, so that no endpoint starves.
--
-- An unblocked endpoint is locked and spends one rate limit token per delivery. A claim never waits: it skips endpoints
-- that another claim has locked and sets `contended`. An endpoint whose circuit breaker has cooled down, or whose probe
-- is overdue, yields one delivery as a probe. An endpoint is suspect (`suspect_endpoints`) if it failed to respond last
-- time, has not responded recently, or has a breaker that is not closed. Each suspect endpoint yields one delivery, up
-- to `suspect_limit` in total.
--
-- A blocked endpoint with due deliveries is marked once with the limit that blocks it, and listed in `blocked_names`.
-- The concurrency limit applies per process, so it is marked only for endpoints listed as stuck. When the endpoint is
-- unblocked, or another limit takes over, the period is added to its `past_blocks`. A claimed delivery gets one
-- `deferred` attempt for each limit that it waited for. An endpoint that was not blocked skips all of this.
--
-- A `narrow` claim visits every endpoint, with or without a backlog, and scans its queue only from `looked_from`. This
-- skips previously claimed rows but can miss rows that were committed late. Likewise, looking up the state from
-- `claimed_second` skips the row versions that an old snapshot keeps alive.
--
-- The update compares the status as text to force a lookup by id. Otherwise, a plan made for a short queue would scan
-- the index of all pending deliveries.
--
-- If `announced` is not null, only those deliveries are claimed, with the same rotation, shares and limits. `left_over`
-- lists those that are still due and worth retrying soon, because their endpoint was not reached, used its share, was
-- locked, or hit its concurrency or rate limit. The rest are not claimable or are blocked for longer.
--
-- `written_by` is the low 32 bits of the id of the transaction that queued the delivery. It is valid on `timeline` and
-- precedes `before_xid`. `event_age` is the seconds since the event was appended. `timeline` is 0 unless `quorum` is set.
with recursive announced as materialized (
    -- Force lookups by key, regardless of the planner's row estimate.
    select d.id, d.endpoint_id, d.due_at
    from unnest($15::uuid[]) as a (id)
    cross join lateral (
        select d0.id, d0.endpoint_id, d0.due_at from deliveries d0
        where d0.id = a.id and d0.status = 'pending' and d0.due_at <= now()
        offset 0
    ) d
), endpoint_queue as (
    select $1::uuid as endpoint_id, false as around, false as open, false as marked, null::text as blocked_by,
           0 as capacity, false as suspect, 0::bigint as claimed_second, 0 as visits, 0 as opens, 0 as suspects
    union all
    select n.endpoint_id, n.around, coalesce(g.open, false), coalesce(g.marked, false), g.blocked_by,
           coalesce(g.capacity, 0), coalesce(g.suspect, false), g.claimed_second, l.visits + 1,
           l.opens + case when g.open then 1 else 0 end,
           l.suspects + case when g.open and g.suspect then g.capacity else 0 end
    from endpoint_queue l
    cross join lateral (
        (select d.endpoint_id, d.due_at, l.around from deliveries d
         where d.status = 'pending' and d.endpoint_id > l.endpoint_id and not $14 and $15::uuid[] is null
           and d.endpoint_id <= case when l.around then $1::uuid else 'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid end
         order by d.endpoint_id, d.due_at limit 1)
        union all
        (select e.id, '-infinity'::timestamptz, l.around from endpoints e
         where e.id > l.endpoint_id and $14
           and e.id <= case when l.around then $1::uuid else 'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid end
         order by e.id limit 1)
        union all
        (select d.endpoint_id, d.due_at, true from deliveries d
         where d.status = 'pending' and not l.around and d.endpoint_id <= $1::uuid and not $14 and $15::uuid[] is null
         order by d.endpoint_id, d.due_at limit 1)
        union all
        (select a.endpoint_id, a.due_at, l.around from announced a
         where a.endpoint_id > l.endpoint_id and $15::uuid[] is not null
           and a.endpoint_id <= case when l.around then $1::uuid else 'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid end
         order by a.endpoint_id limit 1)
        union all
        (select a.endpoint_id, a.due_at, true from announced a
         where not l.around and a.endpoint_id <= $1::uuid and $15::uuid[] is not null
         order by a.endpoint_id limit 1)
        union all
        (select e.id, '-infinity'::timestamptz, true from endpoints e
         where not l.around and e.id <= $1::uuid and $14
         order by e.id limit 1)
        limit 1
    ) n
    left join lateral (
        select f.capacity, f.suspect, f.blocked_by, s.claimed_second, f.blocked_by is null as open,
               f.blocked_by is not null and f.blocked_by is distinct from s.found_closed_reason
                   and (f.blocked_by <> 'endpoint_concurrency' or e.id = any ($10::uuid[])) as marked
        from endpoints e
        cross join lateral state_of(e.id) s
        cross join lateral (select array_position($5::uuid[], e.id) as ordinal offset 0) p
        cross join lateral (
            select d.suspect,
                   case when d.suspect then least(r.capacity, $9::integer - l.suspects, 1)
                        else r.capacity end as capacity
            from (select least(e.max_in_flight, coalesce(($7::integer[])[p.ordinal], $8::integer))
                             - coalesce(($6::integer[])[p.ordinal], 0) as capacity) r
            cross join (select is_doubtful(s, $11, now()) as suspect) d
        ) r
        cross join lateral (
            select r.capacity, r.suspect,
                   coalesce(closed_by(e, s, $11, now()),
                        case when r.capacity <= 0 then 'endpoint_concurrency' end) as blocked_by
        ) f
        where e.id = n.endpoint_id and n.due_at <= now() and e.removed_at is null and e.transport <> 'pull'
          and (not $14 or first_due(e.id, s.looked_from) <= now())
        offset 0
    ) g on true
    where l.visits < 512 and l.opens < least(64, $2)
), scan as (
    select max(l.visits) < 512 and max(l.opens) < least(64, $2) as ended, bool_or(l.around) as around,
           (array_agg(l.endpoint_id order by l.visits desc))[1] as last_visited,
           greatest(ceil($2::double precision / greatest(max(l.opens), 1)), 1)::integer as share,
           max(l.opens) as opens,
           case when $16::boolean then wal_timeline() else 0 end as timeline,
           pg_snapshot_xmax(pg_current_snapshot())::text::bigint as before_xid
    from endpoint_queue l
), locked as materialized (
    -- Read the endpoint's state again under the lock.
    select l.endpoint_id, l.claimed_second, l.visits, l.open, l.suspect, l.capacity as slots, l.blocked_by,
           s.past_blocks, s.available, s.probing, s.probe_seconds, s.looked_from,
           s.redrive_from, s.redrive_before, s.redrive_turn,
           l.marked and l.blocked_by is distinct from s.found_closed_reason as marked,
           case when not l.open or s.blocked_by is not null then 0
                when s.probing then 1
                else least(l.capacity, floor(s.available + 1e-9)) end::integer as capacity
    from endpoint_queue l
    cross join lateral (
        select s0.found_closed_reason, available_tokens(e, s0, now()) as available,
               case when $14 and s0.looked_from is not null then s0.looked_from else '-infinity' end as looked_from,
               s0.redrive_from, s0.redrive_before, s0.redrive_turn,
               closed_by(e, s0, $11, now()) as blocked_by, $11 and s0.breaker <> 'closed' as probing,
               coalesce(e.timeout_seconds, $12) + $13 as probe_seconds,
               case when s0.found_closed_at is not null or s0.tokens < 1 or s0.past_blocks is not null then
                   blocks_until(e, s0, first_due(e.id, case when $14 then s0.looked_from end), now())
               end as past_blocks
        from endpoint_state s0
        join endpoints e on e.id = s0.endpoint_id
        where s0.endpoint_id = l.endpoint_id and s0.claimed_second >= l.claimed_second
        for no key update of s0 skip locked
    ) s
    where l.open or l.marked
), picked as (
    select d.id, d.due_at, g.endpoint_id, g.visits
    from scan s
    cross join locked g
    cross join lateral (
        select q.id, q.due_at from (
            select n.id, n.due_at
            from claim_order(g.redrive_from, g.redrive_before, g.redrive_turn, least(g.capacity, s.share)) r
            cross join lateral (
                select p.id, p.due_at from deliveries p
                where p.status = 'pending' and p.endpoint_id = g.endpoint_id and p.due_at <= now()
                  and p.due_at >= greatest(g.looked_from, r.due_from) and p.due_at < r.due_before
                order by p.due_at offset r.skip limit r.take
                for no key update skip locked
            ) n
            limit least(g.capacity, s.share)
        ) q
        where $15::uuid[] is null
        union all
        select q.id, q.due_at from (
            select p.id, p.due_at from announced a join deliveries p on p.id = a.id
            where a.endpoint_id = g.endpoint_id and p.status = 'pending' and p.due_at <= now()
            order by case when g.redrive_from is not null then (
                         select min(r.step)
                         from claim_order(g.redrive_from, g.redrive_before, g.redrive_turn,
                                          least(g.capacity, s.share)) r
                         where r.take > 0 and a.due_at >= r.due_from and a.due_at < r.due_before
                     ) end, a.due_at
            limit least(g.capacity, s.share)
            for no key update of p skip locked
        ) q
    ) d
    where g.capacity > 0
    limit $2
), taken as (
    -- A new delivery is due from the start of its transaction, so it can become visible after later ones.
    select p.endpoint_id, p.visits, count(*) as rows,
           least(max(p.due_at), greatest(min(p.due_at), now() - interval '10 seconds') - interval '1 second') as all_before
    from picked p group by p.endpoint_id, p.visits
), filled as (
    -- When the batch is full, resume after the endpoint that filled it, or at that endpoint if it missed its share.
    select (select l.endpoint_id from endpoint_queue l where l.visits = f.visits - f.is_cut::integer) as endpoint_id
    from (select t.visits, t.rows < s.share as is_cut, sum(t.rows) over () as rows
          from taken t cross join scan s order by t.visits desc limit 1) f
    where f.rows >= $2 and (f.is_cut or f.visits < (select max(l.visits) from endpoint_queue l))
), claimed as (
    update deliveries d
    set status = 'in_flight', lease_token = $3, lease_until = now() + $4 * interval '1 second', claimed_at = now(),
        attempts = d.attempts + 1, generation_attempts = d.generation_attempts + 1,
        generation_started_at = coalesce(d.generation_started_at, now())
    where d.id = any (array(select p.id from picked p)) and d.status::text = 'pending'
    returning d.id, d.receipt_id, d.endpoint_id, d.journal_day, d.attempts, d.generation, d.generation_attempts,
              extract(epoch from now() - d.generation_started_at)::double precision as generation_age, d.claimed_at,
              d.owed_by, d.due_at, d.internal_failures, d.cut_short_tries
), updated_state as (
    update endpoint_state s
    set tokens = case when t.rows > 0 then g.available - t.rows else s.tokens end,
        tokens_at = case when t.rows > 0 then looked_at(s.tokens_at, now()) else s.tokens_at end,
        breaker = case when t.rows > 0 and g.probing then 'half_open'::breaker_status else s.breaker end,
        probe_token = case when t.rows > 0 and g.probing then $3 else s.probe_token end,
        probe_until = case when t.rows > 0 and g.probing then now() + g.probe_seconds * interval '1 second'
                           else s.probe_until end,
        full_at = case when t.rows is null then s.full_at when t.rows >= g.slots then now() end,
        looked_from = case when t.rows is null or $15::uuid[] is not null then s.looked_from
                           when g.redrive_from is null then greatest(t.all_before, g.looked_from)
                           -- Deliveries were not taken in due order, so stop at the earliest one that was pending.
                           else greatest(least(t.all_before, first_due(g.endpoint_id, g.looked_from)), g.looked_from)
                      end,
        -- Forget a finished re-drive. If the range changed after this statement's snapshot was taken, the deliveries
        -- that were added to it are not visible here, so keep it.
        redrive_from = case when g.redrive_from is null then null
                            when g.redrive_before is distinct from
                                 (select o.redrive_before from state_of(g.endpoint_id) o) then g.redrive_from
                            else (select g.redrive_from from deliveries p
                                  where p.status = 'pending' and p.endpoint_id = g.endpoint_id
                                    and p.due_at >= g.redrive_from and p.due_at < g.redrive_before
                                  order by p.due_at desc limit 1)
                       end,
        redrive_turn = (s.redrive_turn + coalesce(t.rows, 0)) % 10,
        claimed_second = claimed_second(s.claimed_second, now()),
        past_blocks = g.past_blocks,
        found_closed_at = case when g.marked then now() end,
        found_closed_reason = case when g.marked then g.blocked_by end
    from locked g left join taken t on t.endpoint_id = g.endpoint_id
    where s.endpoint_id = g.endpoint_id and s.claimed_second >= g.claimed_second and (t.rows > 0 or g.marked)
    returning s.endpoint_id, s.found_closed_reason
), deferred as (
    insert into delivery_attempts
        (delivery_id, at, lease_token, attempt, generation, outcome_class, reason, deferred_for_ms)
    -- A row is dated when its limit last ended, but within the last day, because older partitions may have been dropped.
    select c.id, greatest(w.until, now() - interval '23 hours' + w.ordinal * interval '1 microsecond'),
           '00000000-0000-0000-0000-000000000000', c.attempts - 1, c.generation, 'deferred', w.reason,
           least(extract(epoch from w.waited) * 1000, 2147483647)::integer
    from locked g
    join claimed c on c.endpoint_id = g.endpoint_id
    cross join lateral (
        select b.reason, max(b.ordinal) as ordinal, max(b.until) as until,
               sum(b.until - greatest(b.since, d.since)) as waited
        -- This reads the row as it was before the claim. A released delivery's earlier wait is already recorded.
        from (select greatest(d0.due_at, d0.claimed_at, d0.redriven_at) as since
              from deliveries d0 where d0.id = c.id offset 0) d
        cross join unnest(g.past_blocks) with ordinality as b (reason, since, until, ordinal)
        where b.until > d.since
        group by b.reason
    ) w
    where g.past_blocks is not null and w.waited >= interval '1 millisecond'
    on conflict do nothing
    returning delivery_id
), newly_blocked as (
    select array_agg(e.name) as names, array_agg(p.found_closed_reason) as reasons
    from updated_state p join endpoints e on e.id = p.endpoint_id
    where p.found_closed_reason is not null
), left_over as (
    select a.id, a.endpoint_id from announced a
    left join endpoint_queue l on l.endpoint_id = a.endpoint_id and l.visits > 0
    where (l.endpoint_id is null or l.open or l.blocked_by in ('endpoint_concurrency', 'rate_limit'))
      and a.id not in (select c.id from claimed c)
    order by a.due_at
)
select coalesce((select f.endpoint_id from filled f), case when not s.ended then s.last_visited end) as last_endpoint,
       s.ended or s.around as wrapped_around,
       c.id, c.receipt_id, c.endpoint_id, e.revision,
       coalesce(e.previous_secret_expires_at > now(), false) as sign_with_previous,
       c.attempts, c.generation, c.generation_attempts, c.generation_age, c.claimed_at,
       j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type, j.payload, j.payload_sha256,
       j.forwarded, j.hops, coalesce(c.internal_failures, 0), coalesce(c.cut_short_tries, 0),
       coalesce(c.owed_by::xid, j.written_by) as written_by,
       extract(epoch from now() - j.committed_at)::double precision as event_age, s.timeline, s.before_xid,
       s.opens > (select count(*) from locked g where g.open) as contended,
       (select t.names from newly_blocked t) as blocked_names,
       (select t.reasons from newly_blocked t) as blocked_reasons,
       (select array_agg(g.endpoint_id) from locked g where g.suspect and g.capacity > 0) as suspect_endpoints,
       (select count(*) from deferred) as deferrals,
       (select array_agg(o.id) from left_over o) as left_over,
       (select array_agg(o.endpoint_id) from left_over o) as left_over_endpoints
from scan s
left join lateral (
    select * from claimed c0 offset 0
) c on true
left join lateral (
    select e0.revision, e0.previous_secret_expires_at from endpoints e0 where e0.id = c.endpoint_id offset 0
) e on true
left join lateral (
    select *, j0.xmin as written_by from journal j0
    where j0.day = c.journal_day and j0.receipt_id = c.receipt_id and j0.erased_at is null offset 0
) j on true;

-- name: changed_since
-- parameters: endpoints uuid[], revisions bigint[]
-- index: endpoints_pkey
-- Return the endpoints that have changed since the given revision. Disabled endpoints are excluded, because disabling
-- increments the revision without changing the configuration.
select e.id from unnest($1::uuid[], $2::bigint[]) as k (id, revision)
join endpoints e on e.id = k.id and e.revision > k.revision and e.status <> 'disabled';

-- name: release_leases
-- parameters: deliveries uuid[], tokens uuid[], delay_seconds double precision, error text, dead reason text
-- index: deliveries_pkey, endpoint_state_pkey
-- fenced
-- Release unsent deliveries and undo their attempt counts. Refund each claim's rate limit tokens, minus the refill
-- since the claim, as in tests/support/models/token_bucket.py. If one was a probe, the next delivery can probe
-- immediately.
--
-- With an `error`, count an internal failure. With a `dead reason`, dead-letter the deliveries instead of requeuing them.
with held as materialized (
    select d.id, d.endpoint_id, d.claimed_at, d.due_at, o.token
    from unnest($1::uuid[], $2::uuid[]) as o (delivery, token)
    join deliveries d on d.id = o.delivery and d.lease_token = o.token
    order by d.id for no key update of d
), unused as (
    select c.endpoint_id, array_agg(c.token) as tokens, min(c.earliest) as earliest,
           sum(greatest(c.rows - e.rate_per_second * extract(epoch from now() - c.claimed_at)::double precision, 0))
               as returned
    from (select h.endpoint_id, h.token, h.claimed_at, count(*) as rows, min(h.due_at) as earliest
          from held h group by 1, 2, 3) c
    join endpoints e on e.id = c.endpoint_id
    group by c.endpoint_id
), endpoint_queue as materialized (
    select s.endpoint_id, u.tokens, u.earliest, least(e.burst, available_tokens(e, s, now()) + u.returned) as available
    from unused u
    join endpoint_state s on s.endpoint_id = u.endpoint_id
    join endpoints e on e.id = u.endpoint_id
    order by s.endpoint_id for no key update of s
), refunded as (
    update endpoint_state s
    set tokens = l.available, tokens_at = looked_at(s.tokens_at, now()),
        looked_from = least(s.looked_from, l.earliest),
        breaker = case when s.probe_token = any (l.tokens) then 'open'::breaker_status else s.breaker end,
        cooldown_until = case when s.probe_token = any (l.tokens) then now() else s.cooldown_until end,
        probe_until = case when s.probe_token = any (l.tokens) then null else s.probe_until end,
        probe_token = case when s.probe_token = any (l.tokens) then null else s.probe_token end
    from endpoint_queue l where s.endpoint_id = l.endpoint_id
)
update deliveries d
set status = case when $5::text is null then 'pending' else 'dead' end::delivery_status,
    lease_token = null, lease_until = null,
    dead_reason = $5::text::dead_reason, dead_at = case when $5::text is not null then now() end,
    last_error = coalesce($4::text, d.last_error),
    internal_failures = nullif(coalesce(d.internal_failures, 0) + ($4::text is not null)::integer, 0),
    attempts = d.attempts - 1, generation_attempts = d.generation_attempts - 1,
    generation_started_at = case when d.generation_attempts > 1 then d.generation_started_at end,
    due_at = case when $3::double precision > 0 then now() + $3::double precision * interval '1 second'
                  else d.due_at end
from unnest($1::uuid[], $2::uuid[]) as o (delivery, token)
where d.id = o.delivery and d.lease_token = o.token and d.id in (select h.id from held h)
returning (select e.name from endpoints e where e.id = d.endpoint_id) as consumer;

-- name: lock_held
-- parameters: deliveries uuid[], tokens uuid[]
-- index: deliveries_pkey
-- Wait for any transaction that is canceling these deliveries, then return those that are still leased.
select d.id from unnest($1::uuid[], $2::uuid[]) as o (delivery, token)
join deliveries d on d.id = o.delivery and d.lease_token = o.token
order by d.id for no key update of d;

-- name: unknown_deliveries
-- parameters: deliveries uuid[]
-- index: deliveries_pkey
-- Return the ids that are not in the deliveries table.
select a.id from unnest($1::uuid[]) as a (id)
where not exists (select from deliveries d where d.id = a.id offset 0);

-- name: close_breakers
-- parameters:
-- index: endpoint_state_breaker
-- Used when circuit breaking is disabled, so that breakers opened earlier are not reported forever. Skipping locked
-- rows is safe because claims then ignore breakers.
with tripped as materialized (
    select s.endpoint_id from endpoint_state s where s.breaker <> 'closed' for no key update skip locked
)
update endpoint_state s
set breaker = 'closed', failures = 0, trips = 0, probe_token = null, probe_until = null, cooldown_until = now()
from tripped l where s.endpoint_id = l.endpoint_id;

-- name: reap_expired
-- parameters: batch integer, outcome_class text, error_class text, reason text, on_record boolean
-- index: deliveries_leased
-- Requeue deliveries with expired leases and, if `on_record` is set, store their attempts. The attempt stays counted,
-- so a delivery that crashes its worker is not retried forever. Its timestamp is one microsecond before the claim, so
-- it cannot collide with a late result from the worker. For pull endpoints, see find_expired_leases.
with expired as materialized (
    select d.id, d.lease_token from deliveries d
    where d.status = 'in_flight' and d.lease_until < now()
      and (select e.transport from endpoints e where e.id = d.endpoint_id) is distinct from 'pull'
    order by d.endpoint_id, d.id limit $1
    for no key update skip locked
), reaped as (
    update deliveries d
    set status = 'pending', lease_token = null, lease_until = null, due_at = now(), last_error = $4
    where d.id = any (array(select e.id from expired e))
    returning d.id, d.endpoint_id, d.claimed_at, d.attempts, d.generation
), written as (
    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, error_class, reason)
    select r.id, r.claimed_at - interval '1 microsecond', e.lease_token, r.attempts, r.generation, $2::text::outcome_class,
           $3, $4
    from reaped r join expired e on e.id = r.id
    where $5
    on conflict do nothing
)
select r.id, r.endpoint_id from reaped r;

-- name: dead_letter_removed
-- parameters: batch integer
-- index: endpoints_removed, deliveries_pending, deliveries_leased or deliveries_received
-- Dead-letter the deliveries to removed endpoints that are pending or waiting for an ack. The next call handles any
-- append that ran concurrently with the removal.
with backlog as materialized (
    select d.id from endpoints e
    cross join lateral (
        select p.id from deliveries p where p.status = 'pending' and p.endpoint_id = e.id
        order by p.due_at limit $1 for no key update skip locked
    ) d
    where e.removed_at is not null
    limit $1
), awaited as materialized (
    select d.id from endpoints e
    cross join lateral (
        select p.id from deliveries p
        where p.status = 'in_flight' and p.received_at is not null and p.endpoint_id = e.id
        limit $1 for no key update skip locked
    ) d
    where e.removed_at is not null
    limit $1
)
update deliveries d
set status = 'dead', dead_at = now(), dead_reason = 'endpoint_removed', last_error = 'the endpoint was removed'
from endpoints e
where d.id = any (array(select o.id from backlog o union all select a.id from awaited a))
  and (d.status::text = 'pending' or d.status::text = 'in_flight' and d.received_at is not null) and e.id = d.endpoint_id
returning e.name, is_customer(e.tenant);

-- name: next_due
-- parameters: endpoints uuid[], busy integer[], windows integer[], default window integer, breaker boolean,
--             suspect_limit integer
-- index: deliveries_pending, endpoints_pkey, endpoint_state_pkey
-- Return the seconds until one of the first 512 endpoints has a claimable delivery, or null if none will. Endpoints at
-- their concurrency limit, and suspect endpoints with no allowance left, are ignored because only a finished send
-- unblocks them. A probe can finish well before its deadline, so its endpoint is rechecked after a short random delay.
-- Polling covers later endpoints: see Queue.seconds_to_next_due.
with recursive endpoint_queue as (
    (select d.endpoint_id, d.due_at, 1 as visits from deliveries d where d.status = 'pending'
     order by d.endpoint_id, d.due_at limit 1)
    union all
    select n.endpoint_id, n.due_at, l.visits + 1
    from endpoint_queue l cross join lateral (
        select d.endpoint_id, d.due_at from deliveries d
        where d.status = 'pending' and d.endpoint_id > l.endpoint_id
        order by d.endpoint_id, d.due_at limit 1
    ) n
    where l.visits < 512
)
select extract(epoch from min(greatest(l.due_at, g.opens_at)) - now())::double precision as seconds
from endpoint_queue l
cross join lateral (select array_position($1::uuid[], l.endpoint_id) as ordinal offset 0) p
cross join lateral (
    -- Force lookups by key, even in a plan made while there were no endpoints.
    select e.status = 'active' and e.removed_at is null and e.transport <> 'pull' as open, e.max_in_flight,
           is_doubtful(s, $5, now()) as suspect,
           least(opens_at(e, s, $5),
                 case when $5 and s.breaker = 'half_open' then
                     greatest(s.held_until, now() + (0.2 + 0.2 * random()) * interval '1 second') end) as opens_at
    from endpoints e join endpoint_state s on s.endpoint_id = e.id
    where e.id = l.endpoint_id
    offset 0
) g
where g.open and l.due_at < parked_at() and (not g.suspect or $6::integer > 0)
  and least(g.max_in_flight, coalesce(($3::integer[])[p.ordinal], $4::integer))
      > coalesce(($2::integer[])[p.ordinal], 0);
