-- Create or replace the functions that the preceding migrations need. Some call others that are defined later.
set local check_function_bodies = off;

-- Record explicit acknowledgments and update their receipts.
--
-- The arrays hold one element per request. Each request names either a delivery or an endpoint (`p_consumer`) and has
-- null for the other. Return one row per request whose delivery is now acknowledged, with its 1-based index in `place`.
--
-- An ack is accepted in any state except void, including in flight, dead and discarded. Repeating it changes nothing. A
-- lease in progress moves to `acked_token`, so that record_outcomes does not treat the attempt as late. Locks are taken
-- in the standard order: deliveries by id, then receipts by id.
create or replace function ack_deliveries(p_tenant text[], p_receipt uuid[], p_delivery uuid[], p_consumer text[])
returns table (place integer, delivery_id uuid, endpoint_id uuid, consumer text, acked_at timestamptz, is_new boolean,
               outcome receipt_outcome, closed boolean)
language plpgsql as $$
#variable_conflict use_column
declare
    places integer[];
    wanted uuid[];
    newly_acked uuid[];
    of_receipts uuid[];
    given_up integer[];
    held_receipts uuid[];
    held_outcomes receipt_outcome[];
begin
    select array_agg(w.place), array_agg(w.id) into places, wanted
    from (
        select o.place::integer as place, d.id
        from unnest(p_tenant, p_receipt, p_delivery) with ordinality as o (tenant, receipt, delivery, place)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.id = o.delivery and d0.receipt_id = o.receipt and d0.tenant = o.tenant
            offset 0
        ) d
        union
        -- A removed endpoint may have had the same name. Prefer the current one.
        (select distinct on (o.place) o.place::integer, d.id
        from unnest(p_tenant, p_receipt, p_consumer) with ordinality as o (tenant, receipt, consumer, place)
        cross join lateral (
            select e0.id, e0.removed_at from endpoints e0 where e0.tenant = o.tenant and e0.name = o.consumer offset 0
        ) e
        cross join unnest('{pending,in_flight,delivered,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(e.id, s.status) d0
            where d0.receipt_id = o.receipt
              and d0.id between overlay(o.receipt::text placing '00000000' from 29)::uuid
                            and overlay(o.receipt::text placing 'ffffffff' from 29)::uuid
            order by d0.endpoint_id, d0.id limit 1
        ) d
        order by o.place, e.removed_at desc nulls first, e.id desc)
    ) w;
    if wanted is null then
        return;
    end if;
    perform from deliveries d where d.id = any (wanted) order by d.id for no key update of d;

    with held as materialized (
        select d.id, d.discarded_at is not null as discarded from deliveries d
        where d.id = any (wanted) and d.status not in ('delivered', 'void')
    ), moved as (
        update deliveries d
        set status = 'delivered', acked_at = now(), acked_token = d.lease_token, lease_token = null,
            lease_until = null, dead_reason = null, discarded_at = null
        from held h where d.id = h.id
        returning d.id, d.receipt_id, h.discarded
    )
    select array_agg(m.id), array_agg(m.receipt_id), array_agg(m.discarded::integer)
    into newly_acked, of_receipts, given_up from moved m;

    if newly_acked is not null then
        select array_agg(l.id), array_agg(l.outcome) into held_receipts, held_outcomes
        from (select r.id, r.outcome from receipts r where r.id = any (of_receipts) order by r.id for no key update) l;
        update receipts r
        set acked = r.acked + a.acks, discarded = r.discarded - a.discards, outcome = n.outcome,
            -- A receipt that was closed by a discard gets a new closing time only if its outcome changes.
            closed_at = case when n.outcome is null then null
                             when n.outcome = r.outcome then r.closed_at else clock_timestamp() end
        from (select x.id, count(*)::integer as acks, sum(x.discards)::integer as discards
              from unnest(of_receipts, given_up) as x (id, discards) group by x.id) a
        cross join lateral (
            select case when k.outcome = 'expired' and o.outcome = 'closed_incomplete' then k.outcome
                        else o.outcome end as outcome
            from receipts k
            cross join lateral (
                select closing_outcome(k.expected, k.acked + a.acks, k.discarded - a.discards, k.redriven) as outcome
            ) o
            where k.id = a.id
        ) n
        where r.id = a.id;
    end if;

    return query
        select w.place, d.id, d.endpoint_id, e.name, d.acked_at, coalesce(d.id = any (newly_acked), false), r.outcome,
               coalesce(d.id = any (newly_acked), false) and r.outcome is not null
                   and r.outcome is distinct from b.outcome
        from unnest(places, wanted) as w (place, id)
        join deliveries d on d.id = w.id and d.status = 'delivered'
        join endpoints e on e.id = d.endpoint_id
        join receipts r on r.id = d.receipt_id
        left join unnest(held_receipts, held_outcomes) as b (id, outcome) on b.id = r.id;
end $$;

-- Apply a change of `ordering` or `on_dead_letter` to the next `p_batch` deliveries of an endpoint's backlog.
--
-- A null `p_endpoint` selects the oldest change. None of the endpoint's keys is released until the last batch, which
-- marks them all.
create or replace function apply_order_change(p_endpoint uuid, p_batch integer) returns void language plpgsql as $$
declare
    change order_changes;
    batch uuid[];
begin
    select * into change from order_changes c where p_endpoint is null or c.endpoint_id = p_endpoint
    order by c.id limit 1 for update;
    if not found then
        return;
    end if;
    batch := array(
        select d.id from unnest('{pending,in_flight,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(change.endpoint_id, s.status) d0 where d0.id > change.reached
            order by d0.endpoint_id, d0.id limit p_batch
        ) d
        order by d.id limit p_batch);
    perform from deliveries d where d.id = any (batch) order by d.id for no key update;
    perform order_deliveries(batch);
    if cardinality(batch) = p_batch then
        update order_changes c set reached = batch[p_batch] where c.id = change.id;
        return;
    end if;

    -- Keep release_ordered from dropping a mark whose cause the next statement cannot see.
    perform pg_advisory_xact_lock(hashtext('release_ordered'));
    insert into order_marks (endpoint_id, order_key)
    select distinct d.endpoint_id, d.order_key from deliveries d
    where d.endpoint_id = change.endpoint_id and d.order_key is not null and d.status in ('pending', 'in_flight', 'dead');
    delete from order_changes c where c.id = change.id;
end $$;

-- Return a delivery's attempts without its deferrals. `is_manual` marks the first attempt after a re-drive or replay.
--
-- `p_day` is the event's journal day. It rules out older partitions, with a margin for clocks and time zones. `p_is_late`
-- means that a re-drive or replay created the delivery.
create or replace function attempts_of(p_delivery uuid, p_day date, p_is_late boolean) returns table (
    id uuid, at timestamptz, is_success boolean, is_manual boolean, status_code smallint, response text,
    total_ms real, display_url text
) language sql stable as $$
    select attempt_id(a.delivery_id, a.at), a.at, a.outcome_class = 'success',
           a.generation > lag(a.generation, 1, case when p_is_late then -1 else 0 end) over (order by a.at),
           a.status_code, case when a.status_code is null then coalesce(nullif(a.snippet, ''), a.reason) else a.snippet end,
           a.total_ms, a.display_url
    from all_attempts a
    where a.delivery_id = p_delivery and a.at >= p_day - 2 and a.outcome_class <> 'deferred'
$$;

-- Return when a claim should next visit an endpoint whose first pending delivery is due at `p_due`, or null for never.
--
-- That is when the delivery is due and the endpoint's timed blocks have ended. A blocked endpoint is also visited once
-- when it has a due delivery, so that the claim can mark the block. A circuit breaker's probe can finish well before
-- its deadline, so its endpoint is checked again soon. Concurrency limits are not considered.
create or replace function claimable_at(e endpoints, s endpoint_state, p_due timestamptz, p_breaker boolean)
returns timestamptz language sql stable as $$
    select case
        when e.removed_at is not null or e.transport = 'pull' or p_due is null or p_due >= parked_at() then null
        when closed_by(e, s, p_breaker, now()) is null then p_due
        when p_due <= now() and closed_by(e, s, p_breaker, now()) is distinct from s.found_closed_reason then p_due
        when e.status <> 'active' then null
        when p_breaker and s.breaker = 'half_open' then
            greatest(p_due, least(opens_at(e, s, true), greatest(s.held_until, now() + interval '0.3 seconds')))
        else greatest(p_due, opens_at(e, s, p_breaker))
    end
$$;

-- Return the time from which later claims must read a queue, after one took the deliveries due in this range.
--
-- A new delivery is due from the start of its transaction, so it can become visible after later ones. Deliveries that
-- have long been due are all committed.
create or replace function claimed_before(p_first timestamptz, p_last timestamptz) returns timestamptz
language sql stable as $$
    select least(p_last, greatest(p_first, now() - interval '10 seconds') - interval '1 second')
$$;

-- Return the next value of `endpoint_state.claimed_second`: the current Unix time in seconds.
--
-- The value never decreases, even if the clock is set back. It is part of the table's key, so lookups can skip the row
-- versions that an old snapshot keeps alive. PostgreSQL would not inline this function if it were declared immutable.
create or replace function claimed_second(p_before bigint, p_now timestamptz) returns bigint language sql stable as $$
    select greatest(p_before, extract(epoch from p_now)::bigint)
$$;

-- Return a receipt's outcome for the given counters, or null if it is still open.
--
-- A receipt closes when all of its deliveries are acknowledged or discarded. An unrouted event counts as one delivery.
-- Casting the whole `case` from text would keep the planner from inlining this function.
create or replace function closing_outcome(p_expected integer, p_acked integer, p_discarded integer, p_redriven boolean)
returns receipt_outcome language sql immutable as $$
    select case when p_acked + p_discarded < greatest(p_expected, 1) then null
                when p_discarded > 0 then 'closed_incomplete'
                when p_redriven then 'delivered_after_redrive'
                else 'delivered'::receipt_outcome end
$$;

-- Return an endpoint's deliveries in one status, other than void. To read them in id order through an index, order by
-- `endpoint_id` and `id`.
--
-- Each status has its own partial index, which a plan can use only for a constant status. The planner inlines this
-- function into one scan per status and runs only the scan that matches `p_status`. Comparing with `any` keeps it from
-- merging the two conditions on the status, and from getting the order out of the primary key.
create or replace function deliveries_to(p_endpoint uuid, p_status delivery_status) returns table (
    id uuid, receipt_id uuid, endpoint_id uuid, tenant text, journal_day date, due_at timestamptz, attempts integer,
    generation_started_at timestamptz, received_at timestamptz, last_error text, owed_by xid8, is_replayed boolean
) language sql stable as $$
    select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.due_at, d.attempts, d.generation_started_at,
           d.received_at, d.last_error, d.owed_by, d.is_replayed
    from (select *, 'pending'::delivery_status as scanned from deliveries
          union all select *, 'in_flight'::delivery_status from deliveries
          union all select *, 'delivered'::delivery_status from deliveries
          union all select *, 'dead'::delivery_status from deliveries) d
    where d.scanned = p_status and d.status = any (array[d.scanned]) and d.endpoint_id = any (array[p_endpoint])
$$;

-- Return the fields that describe a delivery in an operational event, or an empty object if it does not exist.
--
-- Response bodies and error messages are left out, because they can contain credentials or personal data.
create or replace function describe_delivery(p_delivery uuid) returns jsonb language plpgsql stable as $$ begin
    return coalesce((
        select jsonb_build_object(
            'receipt_id', 'rcp_' || replace(r.id::text, '-', ''), 'event_id', event_id_of(r.id, r.event_id),
            'event_type', r.type,
            'last_attempt', (
                select jsonb_build_object('attempt', a.attempt, 'at', api_timestamp(a.at),
                                          'status_code', a.status_code, 'error_class', a.error_class)
                from all_attempts a where a.delivery_id = d.id and a.outcome_class <> 'deferred'
                order by a.at desc limit 1))
        from deliveries d join receipts r on r.id = d.receipt_id where d.id = p_delivery
    ), '{}');
end $$;

-- Erase the payloads, forwarded headers and stored responses of events, and discard their undelivered deliveries.
--
-- The caller has checked the tenant. An erased event gets the hash of its empty payload, because the original hash
-- could confirm a guess. Leases end, so an attempt in flight is recorded as late: see erase_late_attempts. A void event
-- stays void, and revive_events discards its deliveries if the sender retries.
--
-- Return the number of events that were not erased before, and the number of receipts that closed.
create or replace function erase_events(p_receipts uuid[]) returns table (erased bigint, closed bigint)
language plpgsql as $$
declare
    parts uuid[] := lock_events(p_receipts);
    given_up uuid[];
    event record;
begin
    erased := 0;
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j set payload = '', payload_sha256 = sha256(''), forwarded = null, erased_at = now()
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (parts) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    -- An ordering key moves on, but not while a request for the erased event may be in flight. A pull consumer's
    -- lease can last for hours, and holds nothing.
    insert into order_marks (endpoint_id, order_key, held_until, held_by)
    select d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.transport::text <> 'pull'), d.id
    from deliveries d
    where d.id = any (parts) and d.order_key is not null;
    update deliveries d
    set last_error = null, order_key = null, order_no = null, success_snippet = null, success_headers = null
    where d.id = any (parts) and num_nonnulls(d.last_error, d.order_key, d.success_snippet, d.success_headers) > 0;
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (parts) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;

    given_up := array(
        select d.receipt_id from deliveries d
        where d.id = any (parts) and d.status not in ('delivered', 'void') and d.discarded_at is null
        union all
        select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null
    );
    update deliveries d
    set status = 'dead', dead_reason = 'erased', dead_at = coalesce(d.dead_at, now()),
        discarded_at = coalesce(d.discarded_at, now()), lease_token = null, lease_until = null
    where d.id = any (parts) and d.status not in ('delivered', 'void');
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = clock_timestamp(),
        outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(given_up) as x (id) group by x.id) g
    where r.id = any (given_up) and r.id = g.id;
    get diagnostics closed = row_count;
    return next;
end $$;

-- Return the parts of an event that a dispatcher needs, unless its payload was erased. The planner inlines this function.
--
-- `event_age` is the seconds since the event was appended. `offset 0` forces a lookup by key.
create or replace function event_to_send(p_day date, p_receipt uuid) returns table (
    event_id text, type text, received_at timestamptz, partition smallint, number bigint, content_type text,
    payload bytea, payload_sha256 bytea, forwarded jsonb, hops smallint, event_age double precision, written_by xid
) language sql stable as $$
    select j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type, j.payload, j.payload_sha256,
           j.forwarded, j.hops, date_part('epoch', now() - j.committed_at), j.xmin
    from journal j where j.day = p_day and j.receipt_id = p_receipt and j.erased_at is null
    offset 0
$$;

-- Clear the attempts that are stored in the next `p_batch` deliveries, if they are older than `p_days`.
--
-- Such an attempt is less than a day younger than its event, whose time is in the delivery's id.
--
-- Return the number of deliveries examined, which is 0 if none is left or another session is doing the same. The
-- position only moves forward, because record_successes stores no attempt in a delivery of an earlier day.
create or replace function expire_successes(p_days double precision, p_batch integer) returns integer
language plpgsql as $$
declare
    cutoff timestamptz := now() - (p_days + 1) * interval '1 day';
    before uuid := rpad(lpad(to_hex((extract(epoch from cutoff) * 1000)::bigint), 12, '0'), 32, '0');
    previous uuid;
    batch uuid[];
begin
    select e.reached into previous from success_expiry e for update skip locked;
    batch := array(select d.id from deliveries d where d.id > previous and d.id < before order by d.id limit p_batch);
    if batch = '{}' then
        return 0;
    end if;
    update deliveries d
    set success_at = null, success_wait_ms = null, success_connect_ms = null, success_send_ms = null,
        success_first_byte_ms = null, success_total_ms = null, success_status_code = null, success_snippet = null,
        success_url = null, success_headers = null
    where d.id = any (array(
        select d.id from deliveries d where d.id = any (batch) and d.success_at is not null
        order by d.id for no key update));
    update success_expiry set reached = batch[cardinality(batch)];
    return cardinality(batch);
end $$;

-- Return whether an endpoint is at its concurrency limit.
--
-- That is the case if the last claim used all of its slots and it still has a leased delivery. Deliveries waiting for
-- an explicit ack hold no slot. The two bounds force a scan of this endpoint's index entries from the newest,
-- where leased deliveries usually are.
create or replace function is_full(s endpoint_state) returns boolean language sql stable as $$
    select s.full_at is not null and coalesce((
        select true from deliveries d
        where d.endpoint_id between s.endpoint_id and s.endpoint_id and d.status = 'in_flight'
          and d.lease_until is not null
        order by d.endpoint_id desc, d.id desc limit 1), false)
$$;

-- Return whether an endpoint has no failures on record, so that a success changes nothing in its state.
create or replace function is_healthy(s endpoint_state) returns boolean language sql immutable as $$
    select s.breaker = 'closed' and s.failures = 0 and s.failing_since is null and s.failing_reported_at is null
$$;

-- Return whether the endpoint's bulk re-drive, whose deliveries are due in [`p_from`, `p_before`), may have any left.
--
-- If the range changed after the caller's snapshot was taken, the deliveries that were added to it are not visible yet.
create or replace function is_redriving(p_endpoint uuid, p_from timestamptz, p_before timestamptz) returns boolean
language plpgsql stable as $$
begin
    return p_before is distinct from (select s.redrive_before from state_of(p_endpoint) s)
        or coalesce((select true from deliveries d
                     where d.status = 'pending' and d.endpoint_id = p_endpoint
                       and d.due_at >= p_from and d.due_at < p_before
                     order by d.due_at desc limit 1), false);
end $$;

-- Return the leased deliveries in a range of ids, which deliveries_owed omits.
--
-- The order makes this a scan of deliveries_leased. It reads the table only for the entries that match.
create or replace function leased_between(p_first uuid, p_last uuid) returns table (id uuid, receipt_id uuid, tenant text)
language sql stable as $$
    select d.id, d.receipt_id, d.tenant from deliveries d
    where d.status = 'in_flight' and d.lease_until is not null and d.id between p_first and p_last
    order by d.endpoint_id, d.id offset 0
$$;

-- Return the time before which an endpoint's recent_attempts are also counted in its hourly attempt_stats.
create or replace function merged_before(p_endpoint uuid) returns timestamptz language sql stable as $$
    select s.merged_before from attempt_shards s where s.shard = get_byte(uuid_send(p_endpoint), 15)
$$;

-- Note that healthy endpoints have responded. If an endpoint's state is locked, its next response does that instead.
create or replace function note_responses(p_endpoints uuid[]) returns void language plpgsql as $$ begin
    update endpoint_state s set answered_at = now()
    where s.ctid = any (array(
        select q.ctid from endpoint_state q
        where q.endpoint_id = any (p_endpoints) and q.failing_since is null for no key update skip locked));
end $$;

-- Return the receipt ids in a range that have outstanding work.
--
-- That means a pending, in-flight or undiscarded dead delivery, or an unrouted event in the dead-letter queue. At most
-- `p_most` deliveries and `p_most` unrouted events are read per tenant, plus the leased deliveries.
-- Skip scans find the tenants that have any, so idle tenants cost nothing.
create or replace function owed_between(p_first uuid, p_last uuid, p_most integer) returns table (id uuid) language sql stable as $$
    with recursive owing (id) as (
        select ''::text
        union all
        select (select d0.tenant from deliveries d0
                where d0.tenant > t.id and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
                  and d0.lease_token is null
                order by d0.tenant, d0.id limit 1)
        from owing t where t.id is not null
    ), unrouted (id) as (
        select ''::text
        union all
        select (select r0.tenant from receipts r0 where r0.tenant > t.id and r0.unrouted_at is not null
                order by r0.tenant, r0.id limit 1)
        from unrouted t where t.id is not null
    )
    select d.receipt_id from owing t
    cross join lateral (
        select d0.receipt_id from deliveries d0
        where d0.tenant = t.id and d0.id between p_first and p_last
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null and d0.lease_token is null
        limit p_most
    ) d
    union
    select d.receipt_id from leased_between(p_first, p_last) d
    union
    select u.id from unrouted t
    cross join lateral (
        select r0.id from receipts r0
        where r0.tenant = t.id and r0.id between p_first and p_last and r0.unrouted_at is not null
        limit p_most
    ) u
$$;

-- Unpack an endpoint's counts from recent_attempts.
create or replace function recent_attempts_of(p_endpoint uuid, p_since timestamptz)
returns table (at timestamptz, bucket smallint, failed boolean, acked boolean, attempts integer)
language sql stable as $$
    select r.at, r.buckets[i], r.failed[i], r.acked[i], r.attempts[i]
    from recent_attempts r cross join unnest(array_positions(r.endpoints, p_endpoint)) as i
    where r.shard = get_byte(uuid_send(p_endpoint), 15) and r.at >= p_since and p_endpoint = any (r.endpoints)
    offset 0
$$;

-- Add a `deferred` attempt for each limit that each of these deliveries waited for, and return the number added.
--
-- `p_blocks` is their endpoint's `past_blocks`. Call this just before the deliveries are leased. A released delivery's
-- earlier wait is already recorded.
create or replace function record_deferrals(p_deliveries uuid[], p_blocks blocked_period[]) returns integer
language plpgsql as $$
declare
    added integer;
begin
    insert into delivery_attempts
        (delivery_id, at, lease_token, attempt, generation, outcome_class, reason, deferred_for_ms)
    -- A row is dated when its limit last ended, but within the last day, because older partitions may have been dropped.
    select d.id, greatest(w.until, now() - interval '23 hours' + w.ordinal * interval '1 microsecond'),
           '00000000-0000-0000-0000-000000000000', d.attempts, d.generation, 'deferred', w.reason,
           least(extract(epoch from w.waited) * 1000, 2147483647)::integer
    from deliveries d
    cross join lateral (
        select b.reason, max(b.ordinal) as ordinal, max(b.until) as until,
               sum(b.until - greatest(b.since, d.due_at, d.claimed_at, d.redriven_at)) as waited
        from unnest(p_blocks) with ordinality as b (reason, since, until, ordinal)
        where b.until > greatest(d.due_at, d.claimed_at, d.redriven_at)
        group by b.reason
    ) w
    where d.id = any (p_deliveries) and w.waited >= interval '1 millisecond'
    on conflict do nothing;
    get diagnostics added = row_count;
    return added;
end $$;

-- Store a batch of attempts and update their deliveries, receipts and endpoint states.
--
-- The o_* arrays hold one element per attempt. A delivery changes only if it still has the attempt's lease token.
-- Otherwise, the attempt is stored as late, unless an explicit ack completed the delivery during the send. Repeating a
-- call changes nothing and reports the original effect. A null `p_threshold` disables the circuit breaker.
--
-- Return one row per attempt. `moved` is true if it was applied, false if its lease was lost, and null if an explicit
-- ack came first. `outcome` is set if its receipt closed. Additional rows with a null `delivery_id` report endpoint
-- changes from teach_lanes, and endpoints that an infinite `o_hold` disabled.
--
-- Locks are taken in the standard order: deliveries, receipts, then endpoint states, each by id. Operational events
-- come last.
create or replace function record_outcomes(
    o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_claimed_at timestamptz[], o_attempt integer[],
    o_generation integer[], o_class text[], o_move text[], o_delay double precision[], o_dead_reason text[],
    o_reason text[], o_status_code smallint[], o_error_class text[], o_snippet text[], o_wait_ms real[],
    o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], o_display_url text[],
    o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[],
    p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, o_headers text[] default null
) returns table (
    delivery_id uuid, lease_token uuid, moved boolean, outcome receipt_outcome, lane uuid, breaker breaker_status,
    trips integer
)
language plpgsql as $$
#variable_conflict use_column
declare
    held uuid[];
    held_tokens uuid[];
    settled uuid[];
    settled_tokens uuid[];
    settled_lanes uuid[];
    settled_troubled uuid[];
    moved_before uuid[];
    moved_before_tokens uuid[];
    acked_before uuid[];
    acked_receipts uuid[];
    closed_receipts uuid[];
    closed_outcomes receipt_outcome[];
    closed_before receipt_outcome[];
    receipts_before uuid[];
    lanes uuid[];
    troubled uuid[];
    quiet uuid[];
    gone uuid[];
    gone_reasons text[];
    events jsonb := '[]';
begin
    -- held: deliveries that still have their claim's token, locked in id order.
    select array_agg(l.id), array_agg(l.lease_token), array_agg(distinct l.endpoint),
           array_agg(distinct l.endpoint) filter (where l.is_troubled)
    into held, held_tokens, lanes, troubled
    from (
        select d.id, d.lease_token, o.endpoint,
               o.answered is false or o.hold is not null or o.class <> 'success' as is_troubled
        from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
            as o (delivery, token, endpoint, answered, hold, class)
        join deliveries d on d.id = o.delivery and d.lease_token = o.token
        order by d.id for no key update of d
    ) l;

    with moved as (
        update deliveries d
        set status = case o.move when 'ack' then 'delivered' when 'receive' then 'in_flight'
                                 when 'retry' then 'pending' else 'dead' end::delivery_status,
            lease_token = null, lease_until = null,
            due_at = case when o.move = 'retry' then now() + o.delay * interval '1 second' else d.due_at end,
            received_at = case when o.move = 'receive' then now() end,
            acked_at = case when o.move = 'ack' then now() end,
            dead_at = case when o.move = 'bury' then now() end,
            dead_reason = o.dead_reason::dead_reason,
            last_error = case when o.move in ('ack', 'receive') then d.last_error else o.reason end,
            generation_attempts = d.generation_attempts - c.is_cut_short::integer,
            internal_failures = case when c.is_cut_short then coalesce(d.internal_failures, 0) + 1 end,
            cut_short_tries = case when c.is_cut_short then coalesce(d.cut_short_tries, 0) + 1 end
        from unnest(o_delivery, o_token, o_move, o_delay, o_dead_reason, o_reason, o_status_code, o_error_class)
            as o (delivery, token, move, delay, dead_reason, reason, status_code, error_class)
        -- An attempt that Relay itself aborted does not count toward the endpoint's attempt limit.
        cross join lateral (
            select o.status_code is null and o.error_class is not distinct from 'cut_short' as is_cut_short
        ) c
        where d.id = o.delivery and d.id = any (held) and d.lease_token = o.token
        returning d.receipt_id, o.move
    )
    select array_agg(m.receipt_id) filter (where m.move = 'ack') into acked_receipts from moved m;

    -- settled: deliveries that an explicit ack completed during the send. Their attempts are not late.
    if coalesce(cardinality(held), 0) < cardinality(o_delivery) then
        select array_agg(s.id), array_agg(s.acked_token), array_agg(distinct s.endpoint),
               array_agg(distinct s.endpoint) filter (where s.is_troubled)
        into settled, settled_tokens, settled_lanes, settled_troubled
        from (
            select d.id, d.acked_token, o.endpoint,
                   o.answered is false or o.hold is not null or o.class <> 'success' as is_troubled
            from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
                as o (delivery, token, endpoint, answered, hold, class)
            join deliveries d on d.id = o.delivery and d.acked_token = o.token
        ) s;
        lanes := lanes || settled_lanes;
        troubled := troubled || settled_troubled;
    end if;

    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason,
                                   status_code, error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms,
                                   total_ms, display_url, late, response_headers)
    select o.delivery, o.claimed_at + o.wait_ms * interval '1 millisecond', o.token, o.attempt, o.generation,
           o.class::outcome_class, o.reason, o.status_code, o.error_class, o.snippet, o.wait_ms, o.connect_ms,
           o.send_ms, o.first_byte_ms, o.total_ms, o.display_url, h.id is null, o.headers
    from unnest(o_delivery, o_claimed_at, o_token, o_attempt, o_generation, o_class, o_reason, o_status_code,
                o_error_class, o_snippet, o_wait_ms, o_connect_ms, o_send_ms, o_first_byte_ms, o_total_ms,
                o_display_url, o_headers)
        as o (delivery, claimed_at, token, attempt, generation, class, reason, status_code, error_class, snippet,
              wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url, headers)
    left join unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
        on h.id = o.delivery and h.token = o.token
    -- An earlier call of record_successes may have stored the attempt in its delivery.
    where h.id is not null or not exists (
        select from deliveries d
        where d.id = o.delivery and d.success_at = o.claimed_at + o.wait_ms * interval '1 millisecond' offset 0)
    order by o.delivery, o.token
    on conflict do nothing;

    if acked_receipts is not null then
        perform from receipts r where r.id = any (acked_receipts) order by r.id for no key update;
        with progressed as (
            update receipts r
            set acked = r.acked + a.acks,
                outcome = closing_outcome(r.expected, r.acked + a.acks, r.discarded, r.redriven),
                -- Use the clock, so that this follows every ack, even one from a transaction that began later.
                closed_at = case when r.acked + a.acks + r.discarded >= r.expected then clock_timestamp() end
            from (select x.id, count(*)::integer as acks from unnest(acked_receipts) as x (id) group by x.id) a
            where r.id = a.id
            returning r.id, r.outcome
        )
        select array_agg(p.id), array_agg(p.outcome) into closed_receipts, closed_outcomes
        from progressed p where p.outcome is not null;
    end if;

    if coalesce(cardinality(held), 0) < cardinality(o_delivery) then
        perform erase_late_attempts(array(select unnest(o_delivery) except select unnest(held)));
    end if;

    -- The remaining attempts are late or were recorded by an earlier call.
    if coalesce(cardinality(held), 0) + coalesce(cardinality(settled), 0) < cardinality(o_delivery) then
        select array_agg(o.delivery), array_agg(o.token), array_agg(o.delivery) filter (where o.move = 'ack')
        into moved_before, moved_before_tokens, acked_before
        from unnest(o_delivery, o_token, o_claimed_at, o_wait_ms, o_move)
            as o (delivery, token, claimed_at, wait_ms, move)
        where exists (
            select from all_attempts a
            where a.delivery_id = o.delivery and a.at = o.claimed_at + o.wait_ms * interval '1 millisecond'
              and coalesce(a.lease_token = o.token, true) and not a.late
            offset 0
        ) and not exists (
            select from unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
            where h.id = o.delivery and h.token = o.token
        );
        select array_agg(r.id), array_agg(r.outcome) into receipts_before, closed_before
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_before) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null;
    end if;

    select array_agg(s.endpoint_id) filter (where not h.is_healthy),
           array_agg(s.endpoint_id) filter (where h.is_healthy and was_quiet(s, now()))
    into lanes, quiet
    from endpoint_state s
    cross join lateral (select is_healthy(s) and s.endpoint_id <> all (coalesce(troubled, '{}')) as is_healthy) h
    where s.endpoint_id = any (lanes);
    if lanes is not null then
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, m.lane, m.breaker, m.trips
            from teach_lanes(lanes, held || settled, held_tokens || settled_tokens, o_delivery, o_token,
                             o_claimed_at, o_endpoint, o_answered, o_hold, o_hold_reason, p_threshold, p_cooldown,
                             p_max_cooldown) m;
        events := track_failures(lanes, held || settled, held_tokens || settled_tokens, o_delivery, o_token, o_receipt,
                                 o_endpoint, o_class, o_error_class);
    end if;
    if quiet is not null then
        perform note_responses(quiet);
    end if;

    if 'infinity' = any (o_hold) then
        select array_agg(g.endpoint), array_agg(g.reason) into gone, gone_reasons from (
            select o.endpoint, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
                on h.id = o.delivery and h.token = o.token
            where o.hold = 'infinity' group by o.endpoint
        ) g;
        events := events || disable_endpoints(gone, gone_reasons, 'gone');
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, g.id, null::breaker_status, null::integer
            from unnest(gone) as g (id);
    end if;

    -- Svix reports a message whose fourth attempt fails, and reports it again if it then succeeds.
    if 4 <= any (o_attempt) then
        events := events || to_jsonb(array(
            select jsonb_build_object(
                'type', 'relay.svix.message.attempt.' || case when o.attempt = 4 then 'failing' else 'recovered' end,
                'endpoint_id', o.endpoint, 'delivery_id', o.delivery)
            from unnest(o_delivery, o_token, o_endpoint, o_attempt, o_class)
                as o (delivery, token, endpoint, attempt, class)
            join unnest(held, held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where case when o.class = 'success' then o.attempt > 4 else o.attempt = 4 end));
    end if;
    if 'exhausted' = any (o_dead_reason) then
        events := events || to_jsonb(array(
            select exhausted_event(o.endpoint, o.delivery, o.reason)
            from unnest(o_delivery, o_token, o_endpoint, o_dead_reason) as o (delivery, token, endpoint, reason)
            join unnest(held, held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.reason = 'exhausted'));
    end if;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;

    return query
        select o.delivery, o.token, case when s.id is null then h.id is not null end, c.outcome, null::uuid,
               null::breaker_status, null::integer
        from unnest(o_delivery, o_token, o_receipt) as o (delivery, token, receipt)
        left join unnest(held || moved_before, held_tokens || moved_before_tokens) as h (id, token)
            on h.id = o.delivery and h.token = o.token
        left join unnest(settled, settled_tokens) as s (id, token) on s.id = o.delivery and s.token = o.token
        left join unnest(closed_receipts || receipts_before, closed_outcomes || closed_before) as c (receipt, outcome)
            on c.receipt = o.receipt;
end $$;

-- Record first attempts that were acknowledged, without the special cases of record_outcomes.
--
-- Each attempt is stored in its delivery's row, which saves a row and an index entry. Read it through all_attempts.
--
-- The o_* arrays hold one element per attempt and are sorted by delivery id, so `width_bucket` finds an id's index by
-- binary search. `p_endpoints` lists their endpoints. An attempt is skipped if its lease was lost, its endpoint is not
-- healthy, or its event is from an earlier day (see expire_successes). Return the indexes of the recorded attempts, and
-- the receipts that closed with their outcomes.
--
-- Without bitmap scans, each update follows the primary key and so locks its rows in the standard order. Locking them
-- beforehand would write another WAL record per row.
create or replace function record_successes(
    o_delivery uuid[], o_token uuid[], o_status_code smallint[], o_snippet text[], o_display_url text[],
    o_headers text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[],
    o_total_ms real[], p_endpoints uuid[], out recorded integer[], out closed uuid[], out outcomes text[]
) language plpgsql set enable_bitmapscan = off as $$
declare
    unhealthy uuid[];
    quiet uuid[];
    acked_receipts uuid[];
begin
    select coalesce(array_agg(s.endpoint_id) filter (where not is_healthy(s)), '{}'),
           array_agg(s.endpoint_id) filter (where is_healthy(s) and was_quiet(s, now()))
    into unhealthy, quiet
    from endpoint_state s where s.endpoint_id = any (p_endpoints);

    with delivered as (
        update deliveries d
        set status = 'delivered', acked_at = now(), lease_token = null, lease_until = null, received_at = null,
            dead_at = null, internal_failures = null, cut_short_tries = null, generation_started_at = null,
            (success_at, success_wait_ms, success_connect_ms, success_send_ms, success_first_byte_ms, success_total_ms,
             success_status_code, success_snippet, success_url, success_headers) = (
                select d.claimed_at + o_wait_ms[i] * interval '1 millisecond', o_wait_ms[i], o_connect_ms[i],
                       o_send_ms[i], o_first_byte_ms[i], o_total_ms[i], o_status_code[i], o_snippet[i],
                       o_display_url[i], o_headers[i]
                from (select width_bucket(d.id, o_delivery) as i offset 0) place)
        where d.id = any (o_delivery) and d.lease_token = o_token[width_bucket(d.id, o_delivery)]
          and d.endpoint_id <> all (unhealthy) and d.claimed_at < d.journal_day + 1
        returning d.receipt_id, width_bucket(d.id, o_delivery) as i
    )
    select array_agg(d.i), array_agg(d.receipt_id) into recorded, acked_receipts from delivered d;

    with progressed as (
        update receipts r
        set (acked, outcome, closed_at) = (
            select a.acked, closing_outcome(r.expected, a.acked, r.discarded, r.redriven),
                   -- Use the clock, so that this follows every ack, even one from a transaction that began later.
                   case when a.acked + r.discarded >= r.expected then clock_timestamp() end
            from (select r.acked + cardinality(array_positions(acked_receipts, r.id)) as acked offset 0) a)
        where r.id = any (acked_receipts)
        returning r.id, r.outcome
    )
    select array_agg(p.id), array_agg(p.outcome::text) into closed, outcomes from progressed p where p.outcome is not null;

    if quiet is not null then
        perform note_responses(quiet);
    end if;
end $$;

-- Restore the void events among the given receipts, and return their ids.
--
-- replay_keys calls this when a sender retries with the same idempotency key. The deliveries become due immediately.
-- `owed_by` is set to this transaction, so dispatchers wait for it to reach the quorum before sending. The
-- deliveries of an event that was erased while it was void are discarded instead.
create or replace function revive_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    owed uuid[];
    revived uuid[];
begin
    if not exists (select from receipts r where r.id = any (p_receipts) and r.void_at is not null) then
        return '{}';
    end if;
    owed := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (owed) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with again as (
        update receipts r
        set void_at = null, unrouted_at = case when r.reason = 'no_route' then now() end,
            outcome = case when r.expected = 0 and r.reason is null then 'no_subscribers'::receipt_outcome end,
            closed_at = case when r.expected = 0 and r.reason is null then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from again a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (owed) and d.receipt_id = any (revived) and d.status = 'void';
    perform erase_events(array(
        select r.id from receipts r
        where r.id = any (revived) and (select j.erased_at is not null from journal j
                                        where j.day = r.journal_day and j.receipt_id = r.id)
    ));
    return revived;
end $$;

-- Return the payload of an operational event in Svix's format, or null if there is nothing to report.
--
-- `p_type` is the result of svix_event_type for `p_event`. A delivery is reported only if it has an attempt and had never
-- succeeded before that attempt.
create or replace function svix_event_payload(p_type text, p_event jsonb) returns jsonb language plpgsql stable as $$
declare
    name text := replace(p_type, 'relay.svix.', '');
    e endpoints;
    t tenants;
    d deliveries;
    a all_attempts;
    data jsonb;
begin
    select e0.* into e from endpoints e0 where e0.id = (p_event ->> 'endpoint_id')::uuid;
    select t0.* into t from tenants t0 where t0.id = e.tenant;
    data := jsonb_build_object(
        'appId', coalesce(t.svix_id, encode_svix_id('app_', substring(t.id from '^acct_([0-9a-f]{32})$')), t.id),
        'appUid', t.uid, 'endpointId', coalesce(e.svix_id, encode_svix_id('ep_', e.id::text)));
    if name like 'endpoint.%' then
        data := data || jsonb_build_object('endpointUid', e.uid);
        if name = 'endpoint.disabled' then
            data := data || jsonb_build_object('failSince', coalesce(p_event ->> 'failing_since', api_timestamp(now())));
        end if;
        return jsonb_build_object('type', name, 'data', data);
    end if;

    select d0.* into d from deliveries d0 where d0.id = (p_event ->> 'delivery_id')::uuid;
    select a0.* into a from all_attempts a0 where a0.delivery_id = d.id and a0.outcome_class <> 'deferred'
    order by a0.at desc limit 1;
    if not found or name <> 'message.attempt.exhausted' and exists (
        select from all_attempts a0 where a0.delivery_id = d.id and a0.outcome_class = 'success' and a0.at < a.at
    ) then
        return null;
    end if;
    return jsonb_build_object('type', name, 'data', data || jsonb_build_object(
        'msgId', encode_svix_id('msg_', d.receipt_id::text),
        'msgEventId', (select nullif(r.event_id, 'evt_' || replace(r.id::text, '-', ''))
                       from receipts r where r.id = d.receipt_id),
        'lastAttempt', jsonb_build_object(
            'id', encode_svix_id('atmpt_', attempt_id(d.id, a.at)::text),
            'responseStatusCode', coalesce(a.status_code, 0), 'timestamp', api_timestamp(a.at))));
end $$;

-- Build a latency histogram from distinct buckets, numbered from 0, and their counts. The other buckets are null.
create or replace function to_histogram(p_buckets smallint[], p_counts bigint[]) returns bigint[]
language plpgsql immutable as $$
declare
    histogram bigint[] := array_fill(null::bigint, '{48}');
begin
    for i in 1 .. cardinality(p_buckets) loop
        histogram[p_buckets[i] + 1] := p_counts[i];
    end loop;
    return histogram;
end $$;

-- Return whether a response should refresh an endpoint's `answered_at`. To limit writes, it must be a minute old.
create or replace function was_quiet(s endpoint_state, p_now timestamptz) returns boolean language sql stable as $$
    select s.answered_at is null or s.answered_at < p_now - interval '1 minute'
$$;
