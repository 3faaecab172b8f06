-- Apply a batch of attempts to their endpoints' circuit breakers and holds. Called by record_outcomes.
--
-- Only the attempts in `p_held` and `p_held_tokens` count, in the given order. A finite `o_hold` blocks the endpoint,
-- and all endpoints with the same credential, for that many seconds. If its reason is 'global', it blocks all
-- endpoints of the same chat transport. A success refreshes `answered_at` at most once a minute, to limit writes.
--
-- Return one row per breaker transition, and one row with a null `breaker` per endpoint that was held.
create or replace function teach_lanes(
    p_lanes uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_claimed_at timestamptz[],
    o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[],
    p_threshold integer, p_cooldown double precision, p_max_cooldown double precision
) returns table (lane uuid, breaker breaker_status, trips integer)
language plpgsql as $$
#variable_conflict use_column
declare
    locked uuid[];
    known endpoint_state;
    learned endpoint_state;
    notice record;
    global_ids uuid[];
    global_seconds double precision[];
begin
    if 'global' = any (o_hold_reason) then
        -- Only chat endpoints have a credential, so its index skips the HTTP endpoints.
        select array_agg(b.id), array_agg(g.seconds) into global_ids, global_seconds
        from (
            select a.transport, max(o.hold) as seconds
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            join endpoints a on a.id = o.endpoint
            where o.hold < 'infinity' and o.reason = 'global'
            group by a.transport
        ) g
        join endpoints b on b.transport = g.transport and b.credential is not null and b.removed_at is null;
    end if;

    -- Also lock the endpoints that share a credential with a held one.
    select array_agg(l.endpoint_id) into locked from (
        select s.endpoint_id from endpoint_state s
        where s.endpoint_id = any (p_lanes || global_ids || array(
            select b.id
            from (select distinct o.endpoint from unnest(o_endpoint, o_hold) as o (endpoint, hold)
                  where o.hold < 'infinity') h
            join endpoints a on a.id = h.endpoint
            join endpoints b on b.credential = a.credential and b.removed_at is null))
        order by s.endpoint_id for no key update
    ) l;

    for notice in
        select o.endpoint, array_agg(o.token order by o.place) as tokens,
               array_agg(o.claimed_at order by o.place) as began, array_agg(o.answered order by o.place) as answered,
               (array_agg(o.answered and o.hold is null order by o.place desc)
                   filter (where o.answered is not null))[1] as last_welcome
        from unnest(o_delivery, o_token, o_claimed_at, o_endpoint, o_answered, o_hold) with ordinality
            as o (delivery, token, claimed_at, endpoint, answered, hold, place)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_lanes) and o.endpoint = any (locked)
        group by o.endpoint order by o.endpoint
    loop
        select s.* into known from endpoint_state s where s.endpoint_id = notice.endpoint;
        learned := known;
        if p_threshold is not null then
            for place in 1 .. cardinality(notice.tokens) loop
                learned := breaker_after(
                    learned, notice.tokens[place], notice.began[place], notice.answered[place],
                    p_threshold, p_cooldown, p_max_cooldown, now());
            end loop;
        end if;
        if not notice.last_welcome then
            learned.answered_at := null;
        elsif notice.last_welcome and (known.answered_at is null or known.answered_at < now() - interval '1 minute') then
            learned.answered_at := now();
        end if;
        continue when learned is not distinct from known;
        update endpoint_state s
        set breaker = learned.breaker, failures = learned.failures, trips = learned.trips,
            opened_at = learned.opened_at, cooldown_until = learned.cooldown_until,
            probe_token = learned.probe_token, probe_until = learned.probe_until, answered_at = learned.answered_at
        where s.endpoint_id = notice.endpoint;
        if learned.breaker <> known.breaker or learned.opened_at is distinct from known.opened_at then
            lane := notice.endpoint;
            breaker := learned.breaker;
            trips := learned.trips;
            return next;
        end if;
    end loop;

    breaker := null;
    trips := null;
    -- An existing longer hold is kept, with its reason.
    for lane in
        with wished as (
            select o.endpoint, max(o.hold) as seconds, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.hold < 'infinity' and o.reason is distinct from 'global'
            group by o.endpoint
            union all
            select g.id, g.seconds, 'retry_after' from unnest(global_ids, global_seconds) as g (id, seconds)
        ), reached as (
            select b.id, max(w.seconds) as seconds, min(w.reason) as reason
            from wished w
            join endpoints a on a.id = w.endpoint
            join endpoints b on b.id = a.id or (b.credential = a.credential and b.removed_at is null)
            group by b.id
        )
        update endpoint_state s
        set held_until = greatest(s.held_until, now() + r.seconds * interval '1 second'),
            held_reason = case when s.held_until >= now() + r.seconds * interval '1 second' then s.held_reason
                               else r.reason end
        from reached r
        where s.endpoint_id = r.id and s.endpoint_id = any (locked)
        returning s.endpoint_id
    loop
        return next;
    end loop;
end $$;
