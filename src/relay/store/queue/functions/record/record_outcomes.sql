-- Store a batch of attempts and update their deliveries, receipts and endpoint states.
--
-- The o_* arrays hold one element per attempt. A delivery changes only if it still has the attempt's lease token.
-- Otherwise, the attempt is stored as late, unless an explicit ack completed the delivery during the send. Repeating a
-- call changes nothing and reports the original effect. A null `p_threshold` disables the circuit breaker.
-- `o_answered` is `p_responded` in next_breaker_state. The `o_move` of a retry that spends no budget is 'free_retry'.
-- Without keeps_history, only the attempt that ends the first generation is stored. A repeated call reports the others' leases as lost.
--
-- Return one row per attempt. `moved` is true if it was applied, false if its lease was lost, and null if an explicit
-- ack came first. `outcome` is set if its receipt closed. Additional rows with a null `delivery_id` report endpoint
-- changes from apply_endpoint_feedback, and endpoints that an infinite `o_hold` disabled. `lane` is the endpoint's id.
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
    leased uuid[];
    lease_tokens uuid[];
    preacked uuid[];
    preacked_tokens uuid[];
    preacked_endpoints uuid[];
    preacked_failing uuid[];
    moved_before uuid[];
    moved_before_tokens uuid[];
    acked_before uuid[];
    acked_receipts uuid[];
    closed_receipts uuid[];
    closed_outcomes receipt_outcome[];
    closed_before receipt_outcome[];
    receipts_before uuid[];
    endpoint_ids uuid[];
    failing uuid[];
    stale uuid[];
    counted_classes text[] := o_class;
    breaker_classes text[];
    causes text[] := o_error_class;
    unanswered integer;
    to_disable uuid[];
    disable_reasons text[];
    events jsonb := '[]';
begin
    -- Name each failure's cause. A test event that fails or asks for a hold has no effect on its endpoint. This comes
    -- first, because reading the journal locks it.
    for ordinal in 1 .. cardinality(o_delivery) loop
        continue when o_class[ordinal] = 'success' and o_hold[ordinal] is null;
        if o_error_class[ordinal] is distinct from 'cut_short' then
            causes[ordinal] := case when o_status_code[ordinal] >= 300 then 'http_' || o_status_code[ordinal]
                                    else coalesce(o_error_class[ordinal], 'rejected') end;
        end if;
        continue when not is_test_receipt(o_receipt[ordinal]);
        o_answered[ordinal] := null;
        o_hold[ordinal] := null;
        counted_classes[ordinal] := null;
    end loop;

    -- Neither has a delivery that its script canceled. A script's failure counts toward the endpoint's health, but not
    -- toward its circuit breaker, because nothing was sent.
    breaker_classes := counted_classes;
    foreach unanswered in array coalesce(array_positions(o_answered, null), '{}') loop
        if o_dead_reason[unanswered] = 'transformation_failed' then
            causes[unanswered] := 'transformation_failed';
            breaker_classes[unanswered] := null;
        elsif (select is_canceled(d.script_runs, o_generation[unanswered])
               from deliveries d where d.id = o_delivery[unanswered]) then
            counted_classes[unanswered] := null;
            breaker_classes[unanswered] := null;
        end if;
    end loop;

    -- leased: deliveries that still have their claim's token, locked in id order.
    select array_agg(l.id), array_agg(l.lease_token), array_agg(distinct l.endpoint),
           array_agg(distinct l.endpoint) filter (where l.is_failure)
    into leased, lease_tokens, endpoint_ids, failing
    from (
        select d.id, d.lease_token, o.endpoint,
               o.responded is false or o.hold is not null or o.class is distinct from 'success' as is_failure
        from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, counted_classes)
            as o (delivery, token, endpoint, responded, hold, class)
        join deliveries d on d.id = o.delivery and d.lease_token = o.token
        order by d.id for no key update of d
    ) l;

    with moved as (
        update deliveries d
        set status = case o.move when 'ack' then 'delivered' when 'receive' then 'in_flight'
                                 when 'bury' then 'dead' else 'pending' end::delivery_status,
            lease_token = null, lease_until = null,
            due_at = case when o.move in ('retry', 'free_retry') then now() + o.delay * interval '1 second'
                          else d.due_at end,
            received_at = case when o.move = 'receive' then now() end,
            acked_at = case when o.move = 'ack' then now() end,
            dead_at = case when o.move = 'bury' then now() end,
            dead_reason = o.dead_reason::dead_reason,
            has_omitted_history = case when not keeps_history() and (o.move in ('retry', 'free_retry') or d.generation > 0)
                                       then true else d.has_omitted_history end,
            last_error = case when o.move in ('ack', 'receive') then d.last_error else o.reason end,
            generation_attempts = d.generation_attempts - (c.is_cut_short or c.is_free)::integer,
            generation_started_at = case when not c.is_free or d.generation_attempts > 1 then d.generation_started_at end,
            internal_failures = case when c.is_cut_short then coalesce(d.internal_failures, 0) + 1 end,
            cut_short_tries = case when c.is_cut_short then coalesce(d.cut_short_tries, 0) + 1 end
        from unnest(o_delivery, o_token, o_move, o_delay, o_dead_reason, o_reason, o_status_code, o_error_class,
                    o_endpoint, o_claimed_at)
            as o (delivery, token, move, delay, dead_reason, reason, status_code, error_class, endpoint, claimed_at)
        -- An attempt that Relay itself aborted spends no budget either. Version 0.3.0 does not mark its early probes.
        cross join lateral (
            select o.status_code is null and o.error_class is not distinct from 'cut_short' as is_cut_short,
                   o.move = 'free_retry' or o.move = 'retry' and session_schema() = release_schema('0.3.0')
                       and (select (s.probe_search).probed_early_at = o.claimed_at from state_of(o.endpoint) s) is true as is_free
        ) c
        where d.id = o.delivery and d.id = any (leased) and d.lease_token = o.token
        returning d.receipt_id, o.move
    )
    select array_agg(m.receipt_id) filter (where m.move = 'ack') into acked_receipts from moved m;

    -- preacked: deliveries that an explicit ack completed during the send. Their attempts are not late.
    if coalesce(cardinality(leased), 0) < cardinality(o_delivery) then
        select array_agg(s.id), array_agg(s.acked_token), array_agg(distinct s.endpoint),
               array_agg(distinct s.endpoint) filter (where s.is_failure)
        into preacked, preacked_tokens, preacked_endpoints, preacked_failing
        from (
            select d.id, d.acked_token, o.endpoint,
                   o.responded is false or o.hold is not null or o.class <> 'success' as is_failure
            from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
                as o (delivery, token, endpoint, responded, hold, class)
            join deliveries d on d.id = o.delivery and d.acked_token = o.token
        ) s;
        endpoint_ids := endpoint_ids || preacked_endpoints;
        failing := failing || preacked_failing;
    end if;

    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason,
                                   status_code, error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms,
                                   total_ms, display_url, late, response_headers)
    select o.delivery, o.claimed_at + o.wait_ms * interval '1 millisecond', o.token, o.attempt, o.generation,
           o.class::outcome_class, o.reason, o.status_code, o.error_class, o.snippet, o.wait_ms, o.connect_ms,
           o.send_ms, o.first_byte_ms, o.total_ms, o.display_url, h.id is null, o.headers
    from unnest(o_delivery, o_claimed_at, o_token, o_attempt, o_generation, o_class, o_reason, o_status_code,
                o_error_class, o_snippet, o_wait_ms, o_connect_ms, o_send_ms, o_first_byte_ms, o_total_ms,
                o_display_url, o_headers, o_move)
        as o (delivery, claimed_at, token, attempt, generation, class, reason, status_code, error_class, snippet,
              wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url, headers, move)
    left join unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
        on h.id = o.delivery and h.token = o.token
    where (keeps_history() or o.delivery = any (preacked)
           or h.id is not null and o.generation = 0 and o.move not in ('retry', 'free_retry'))
      -- An earlier call of record_successes may have stored the attempt in its delivery.
      and (h.id is not null or not exists (
        select from deliveries d
        where d.id = o.delivery and d.success_at = o.claimed_at + o.wait_ms * interval '1 millisecond' offset 0))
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

    if coalesce(cardinality(leased), 0) < cardinality(o_delivery) then
        perform erase_late_attempts(array(select unnest(o_delivery) except select unnest(leased)));
    end if;

    -- The remaining attempts are late or were recorded by an earlier call.
    if coalesce(cardinality(leased), 0) + coalesce(cardinality(preacked), 0) < cardinality(o_delivery) then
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
            select from unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
            where h.id = o.delivery and h.token = o.token
        );
        select array_agg(r.id), array_agg(r.outcome) into receipts_before, closed_before
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_before) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null;
    end if;

    select array_agg(s.endpoint_id) filter (where not h.is_healthy),
           array_agg(s.endpoint_id) filter (where h.is_healthy and is_last_response_stale(s, now()))
    into endpoint_ids, stale
    from endpoint_state s
    cross join lateral (select is_healthy(s) and s.endpoint_id <> all (coalesce(failing, '{}')) as is_healthy) h
    where s.endpoint_id = any (endpoint_ids);
    if endpoint_ids is not null then
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, m.changed_endpoint, m.breaker, m.trips
            from apply_endpoint_feedback(
                p_endpoints => endpoint_ids, p_leased => leased || preacked,
                p_lease_tokens => lease_tokens || preacked_tokens, o_delivery => o_delivery, o_token => o_token,
                o_claimed_at => o_claimed_at, o_endpoint => o_endpoint, o_responded => o_answered, o_hold => o_hold,
                o_hold_reason => o_hold_reason, o_class => breaker_classes, o_status_code => o_status_code,
                o_error_class => o_error_class, p_threshold => p_threshold, p_cooldown => p_cooldown,
                p_max_cooldown => p_max_cooldown
            ) m;
        events := track_failures(
            -- An attempt that was acknowledged during the send is no failure, whatever its response.
            p_endpoints => endpoint_ids, p_held => leased, p_held_tokens => lease_tokens,
            o_delivery => o_delivery, o_token => o_token, o_receipt => o_receipt, o_endpoint => o_endpoint,
            o_class => counted_classes, o_error_class => causes);
    end if;
    if stale is not null then
        perform refresh_last_response(stale);
    end if;

    if 'infinity' = any (o_hold) then
        select array_agg(g.endpoint), array_agg(g.reason) into to_disable, disable_reasons from (
            select o.endpoint, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
                on h.id = o.delivery and h.token = o.token
            where o.hold = 'infinity' group by o.endpoint
        ) g;
        events := events || disable_endpoints(to_disable, disable_reasons, 'gone');
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, g.id, null::breaker_status, null::integer
            from unnest(to_disable) as g (id);
    end if;

    -- Svix reports a message whose fourth attempt fails, and reports it again if it then succeeds.
    if 4 <= any (o_attempt) then
        events := events || to_jsonb(array(
            select jsonb_build_object(
                'type', 'relay.svix.message.attempt.' || case when o.attempt = 4 then 'failing' else 'recovered' end,
                'endpoint_id', o.endpoint, 'delivery_id', o.delivery)
            from unnest(o_delivery, o_token, o_endpoint, o_attempt, o_class)
                as o (delivery, token, endpoint, attempt, class)
            join unnest(leased, lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where case when o.class = 'success' then o.attempt > 4 else o.attempt = 4 end));
    end if;
    if 'exhausted' = any (o_dead_reason) then
        events := events || to_jsonb(array(
            select exhausted_event(o.endpoint, o.delivery, o.reason)
            from unnest(o_delivery, o_token, o_endpoint, o_dead_reason) as o (delivery, token, endpoint, reason)
            join unnest(leased, lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.reason = 'exhausted'));
    end if;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;

    return query
        select o.delivery, o.token, case when s.id is null then h.id is not null end, c.outcome, null::uuid,
               null::breaker_status, null::integer
        from unnest(o_delivery, o_token, o_receipt) as o (delivery, token, receipt)
        left join unnest(leased || moved_before, lease_tokens || moved_before_tokens) as h (id, token)
            on h.id = o.delivery and h.token = o.token
        left join unnest(preacked, preacked_tokens) as s (id, token) on s.id = o.delivery and s.token = o.token
        left join unnest(closed_receipts || receipts_before, closed_outcomes || closed_before) as c (receipt, outcome)
            on c.receipt = o.receipt;
end $$;
