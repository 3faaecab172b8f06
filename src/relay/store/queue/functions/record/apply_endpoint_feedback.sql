-- Apply a batch of attempts to their endpoints' circuit breakers and holds. Called by record_outcomes.
--
-- Only the attempts in `p_leased` and `p_lease_tokens` count, in the given order. A finite `o_hold` blocks the
-- endpoint, and all endpoints with the same credential, for that many seconds. If its reason is 'global', it blocks all
-- endpoints of the same chat transport. A success refreshes `answered_at` at most once a minute, to limit writes.
--
-- Return one row per breaker transition, and one row with a null `breaker` per endpoint that was held.
create or replace function apply_endpoint_feedback(
    p_endpoints uuid[], p_leased uuid[], p_lease_tokens uuid[], o_delivery uuid[], o_token uuid[],
    o_claimed_at timestamptz[], o_endpoint uuid[], o_responded boolean[], o_hold double precision[], o_hold_reason text[],
    o_class text[], o_status_code smallint[], o_error_class text[],
    p_threshold integer, p_cooldown double precision, p_max_cooldown double precision
) returns table (changed_endpoint uuid, breaker breaker_status, trips integer)
language plpgsql as $$
#variable_conflict use_column
declare
    locked uuid[];
    old_state endpoint_state;
    new_state endpoint_state;
    feedback record;
    i integer;
    siblings uuid[];
    global_ids uuid[];
    global_seconds double precision[];
begin
    if 'global' = any (o_hold_reason) then
        -- Only chat endpoints have a credential, so its index skips the HTTP endpoints.
        select array_agg(b.id), array_agg(g.seconds) into global_ids, global_seconds
        from (
            select a.transport, a.other_transport, max(o.hold) as seconds
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            join endpoints a on a.id = o.endpoint
            where o.hold < 'infinity' and o.reason = 'global'
            group by a.transport, a.other_transport
        ) g
        join endpoints b on b.transport = g.transport and b.other_transport is not distinct from g.other_transport
                        and b.credential is not null and b.removed_at is null;
    end if;

    -- Also lock the endpoints that share a credential with a held one.
    siblings := global_ids || array(
        select b.id
        from (select distinct o.endpoint from unnest(o_endpoint, o_hold) as o (endpoint, hold)
              where o.hold < 'infinity') h
        join endpoints a on a.id = h.endpoint
        join endpoints b on b.credential = a.credential and b.removed_at is null);
    if siblings <> '{}' then
        -- Do not wait for an apply. The next 429 blocks the endpoints that it has locked.
        siblings := array(select unnest(siblings) except select unnest(locked_by_apply(siblings)));
    end if;
    select array_agg(l.endpoint_id) into locked from (
        select s.endpoint_id from endpoint_state s
        where s.endpoint_id = any (p_endpoints || siblings)
        order by s.endpoint_id for no key update
    ) l;

    for feedback in
        select o.endpoint, array_agg(o.ordinal order by o.ordinal) as ordinals,
               (array_agg(o.responded and o.hold is null order by o.ordinal desc)
                   filter (where o.responded is not null))[1] as is_responsive
        from unnest(o_delivery, o_token, o_endpoint, o_responded, o_hold) with ordinality
            as o (delivery, token, endpoint, responded, hold, ordinal)
        join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.endpoint = any (locked)
        group by o.endpoint order by o.endpoint
    loop
        select s.* into old_state from endpoint_state s where s.endpoint_id = feedback.endpoint;
        new_state := old_state;
        foreach i in array feedback.ordinals loop
            if o_delivery[i] = any (new_state.probe_requests) then
                new_state.probe_requests := nullif(array_remove(new_state.probe_requests, o_delivery[i]), '{}');
            end if;
            if p_threshold is not null then
                new_state := apply_breaker_attempt(
                    s => new_state, p_delivery => o_delivery[i], p_token => o_token[i], p_started_at => o_claimed_at[i],
                    p_class => o_class[i], p_responded => o_responded[i], p_status_code => o_status_code[i],
                    p_error_class => o_error_class[i], p_threshold => p_threshold, p_cooldown => p_cooldown,
                    p_max_cooldown => p_max_cooldown);
            end if;
        end loop;
        if not feedback.is_responsive then
            new_state.answered_at := null;
        elsif feedback.is_responsive and is_last_response_stale(old_state, now()) then
            new_state.answered_at := now();
        end if;
        continue when new_state is not distinct from old_state;
        update endpoint_state s
        set breaker = new_state.breaker, failures = new_state.failures, trips = new_state.trips,
            opened_at = new_state.opened_at, cooldown_until = new_state.cooldown_until,
            probe_token = new_state.probe_token, probe_until = new_state.probe_until,
            probe_requests = new_state.probe_requests, answered_at = new_state.answered_at,
            recovered_at = new_state.recovered_at, probes_new_events = new_state.probes_new_events
        where s.endpoint_id = feedback.endpoint;
        -- A failed early probe starts no cooldown, so there is nothing to report.
        continue when new_state.breaker = 'open' and new_state.cooldown_until = old_state.cooldown_until;
        if new_state.breaker <> old_state.breaker or new_state.opened_at is distinct from old_state.opened_at then
            changed_endpoint := feedback.endpoint;
            breaker := new_state.breaker;
            trips := new_state.trips;
            return next;
        end if;
    end loop;

    breaker := null;
    trips := null;
    -- An existing longer hold is kept, with its reason.
    for changed_endpoint in
        with requested as (
            select o.endpoint, max(o.hold) as seconds, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.hold < 'infinity' and o.reason is distinct from 'global'
            group by o.endpoint
            union all
            select g.id, g.seconds, 'retry_after' from unnest(global_ids, global_seconds) as g (id, seconds)
        ), affected as (
            select b.id, max(w.seconds) as seconds, min(w.reason) as reason
            from requested w
            join endpoints a on a.id = w.endpoint
            join endpoints b on b.id = a.id or (b.credential = a.credential and b.removed_at is null)
            group by b.id
        )
        update endpoint_state s
        set held_until = greatest(s.held_until, now() + r.seconds * interval '1 second'),
            held_reason = case when s.held_until >= now() + r.seconds * interval '1 second' then s.held_reason
                               else r.reason end
        from affected r
        where s.endpoint_id = r.id and s.endpoint_id = any (locked)
        returning s.endpoint_id
    loop
        return next;
    end loop;
end $$;
