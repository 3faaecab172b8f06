-- The steps of record_attempts that write deliveries, their attempts and their receipts.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup.

-- Mark locked deliveries as delivered if their requests succeeded after their events were canceled.
--
-- A cancellation cannot stop a request in flight. It has already counted the delivery in its receipt's `acked`.
create or replace function deliver_despite_cancellation(p_preacked finished_attempt[], p_leased finished_attempt[])
returns void language plpgsql as $$
declare
    receipt_ids uuid[];
begin
    with arrived as (
        -- Naming `status` runs keep_order.
        update deliveries d set status = 'delivered', acked_at = now(), canceled_at = null
        from unnest(p_preacked) a
        where d.id = a.delivery_id and d.acked_token = a.lease_token and d.generation = a.generation
          and a.transition = 'ack' and d.canceled_at is not null
          -- This keeps the plan from reading the whole index.
          and d.id = any (array(select p.delivery_id from unnest(p_preacked) p))
        returning d.receipt_id
    )
    select array(select x.receipt_id from arrived x) into receipt_ids;
    if receipt_ids = '{}' then
        return;
    end if;
    -- The next steps lock the leased deliveries' receipts, so lock all of them in order now.
    perform from receipts r where r.id = any (receipt_ids || array(select a.receipt_id from unnest(p_leased) a))
    order by r.id for no key update;
    update receipts r set outcome = outcome_after_acks(r, r.acked, r.discarded) where r.id = any (receipt_ids);
    insert into stale_hours (hour) select distinct hour_in_id(x.id) from unnest(receipt_ids) as x (id) order by 1
    on conflict do nothing;
end $$;

-- End the leases of locked deliveries and apply their transitions. Return the receipt id of each ack.
create or replace function transition_deliveries(p_leased finished_attempt[]) returns uuid[] language plpgsql as $$
declare
    acked_receipts uuid[];
begin
    -- A failed test, which is exempt, updates its receipt in a trigger. Lock it in order with those of the acks.
    if exists (select from unnest(p_leased) a where a.transition = 'bury' and a.health_signal = 'exempt') then
        perform from receipts r where r.id = any (array(select a.receipt_id from unnest(p_leased) a))
        order by r.id for no key update;
    end if;
    with moved as (
        update deliveries d
        set status = case a.transition when 'ack' then 'delivered' when 'receive' then 'in_flight'
                                       when 'retry' then 'pending' when 'bury' then 'dead' end::delivery_status,
            lease_token = null, lease_until = null,
            due_at = case when a.transition = 'retry' then now() + a.delay_seconds * interval '1 second' else d.due_at end,
            received_at = case when a.transition = 'receive' then now() end,
            acked_at = case when a.transition = 'ack' then now() end,
            dead_at = case when a.transition = 'bury' then now() end,
            dead_reason = a.dead_reason,
            last_error = case when a.transition in ('ack', 'receive') then d.last_error else a.reason end,
            has_omitted_history = case when not keeps_history() and (a.transition = 'retry' or d.generation > 0)
                                       then true else d.has_omitted_history end,
            -- The claim counted the attempt. Take that back if it was free, or if Relay itself aborted it.
            generation_attempts = d.generation_attempts - (a.is_free_retry or c.is_cut_short)::integer,
            generation_started_at = case when not a.is_free_retry or d.generation_attempts > 1
                                         then d.generation_started_at end,
            free_attempts = case when a.is_free_retry then coalesce(d.free_attempts, 0) + 1 else d.free_attempts end,
            internal_failures = case when c.is_cut_short then coalesce(d.internal_failures, 0) + 1 end,
            cut_short_tries = case when c.is_cut_short then coalesce(d.cut_short_tries, 0) + 1 end
        from unnest(p_leased) a
        cross join lateral (select a.status_code is null and a.error_class is not distinct from 'cut_short' as is_cut_short) c
        where d.id = a.delivery_id and d.lease_token = a.lease_token
          -- This keeps the plan from reading the whole index.
          and d.id = any (array(select l.delivery_id from unnest(p_leased) l))
        returning d.receipt_id, a.transition
    )
    select coalesce(array_agg(m.receipt_id), '{}') into acked_receipts from moved m where m.transition = 'ack';
    return acked_receipts;
end $$;

-- Return the receipts that transition_deliveries has closed by discarding sources' tests. Call this before counting acks.
create or replace function closed_by_failed_tests(p_leased finished_attempt[]) returns closed_receipt[]
language plpgsql stable as $$ begin
    return array(
        select distinct (r.id, r.outcome)::closed_receipt from unnest(p_leased) a
        cross join lateral (select r0.id, r0.outcome from receipts r0 where r0.id = a.receipt_id offset 0) r
        where a.transition = 'bury' and r.outcome is not null);
end $$;

-- Return an attempt's `at`, which identifies it within its delivery. The planner inlines this function.
create or replace function attempt_started_at(p_claimed_at timestamptz, p_wait_ms real) returns timestamptz
language sql stable as $$
    select p_claimed_at + p_wait_ms * interval '1 millisecond'
$$;

-- Add attempts to their deliveries' history, unless an earlier call did. A stale attempt is marked as late.
--
-- Without keeps_history, a delivery has space for only one attempt: the one that ends its first generation, or the one
-- during which it was acked.
create or replace function store_attempts(
    p_leased finished_attempt[], p_preacked finished_attempt[], p_stale finished_attempt[]
) returns void language plpgsql as $$
begin
    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason,
                                   status_code, error_class, snippet, response_headers, display_url,
                                   wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, late)
    select a.delivery_id, attempt_started_at(a.claimed_at, a.wait_ms), a.lease_token, a.attempt, a.generation,
           a.outcome_class, a.reason, a.status_code, a.error_class, a.snippet, a.response_headers, a.display_url,
           a.wait_ms, a.connect_ms, a.send_ms, a.first_byte_ms, a.total_ms, a.is_late
    from (
        select t.*, false as is_late from unnest(p_leased || p_preacked) t
        union all
        select t.*, true from unnest(p_stale) t
        -- An earlier call of record_successes may have stored the attempt in its delivery's row.
        where not exists (select from deliveries d
                          where d.id = t.delivery_id and d.success_at = attempt_started_at(t.claimed_at, t.wait_ms) offset 0)
    ) a
    where keeps_history()
       or not a.is_late and a.generation = 0 and a.transition <> 'retry'
       or a.delivery_id in (select p.delivery_id from unnest(p_preacked) p)
    order by a.delivery_id, a.lease_token
    on conflict do nothing;
end $$;

-- Count one ack for each element of `p_receipts`, and return the receipts that this closes.
create or replace function add_acks_to_receipts(p_receipts uuid[]) returns closed_receipt[] language plpgsql as $$
declare
    closed closed_receipt[];
begin
    if p_receipts = '{}' then
        return '{}';
    end if;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with progressed as (
        update receipts r
        set acked = r.acked + a.acks,
            outcome = outcome_after_acks(r, r.acked + a.acks, r.discarded),
            -- Use the clock, so that this follows every ack, even one from a transaction that began later.
            closed_at = case when r.acked + a.acks + r.discarded >= r.expected then clock_timestamp() end
        from (select x.id, count(*)::integer as acks from unnest(p_receipts) as x (id) group by x.id) a
        where r.id = a.id
        returning r.id, r.outcome
    )
    select coalesce(array_agg((p.id, p.outcome)::closed_receipt), '{}') into closed
    from progressed p where p.outcome is not null;
    return closed;
end $$;
