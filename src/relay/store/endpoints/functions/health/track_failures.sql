-- Apply a batch of attempts to their endpoints' failure periods and health, and return the operational events.
--
-- A failure period starts with a failed attempt and ends with a success. Unlike the circuit breaker, it counts every
-- failure, including a 4xx, except for attempts that Relay aborted. The third failure reports the endpoint as failing,
-- unless check_failing_endpoints has done so. The next success then reports it as recovered.
--
-- Health is `first_failed_at` and `last_error`. Unlike the period, it survives pausing, disabling and resuming, which
-- do not repair a receiver. `o_error_class` holds each attempt's `last_error`.
--
-- Silence is no evidence. At an endpoint with `disable_after_seconds`, a failure starts a new period if the previous
-- failure is older than that limit, and older than two days, which exceeds the delays of every retry preset.
--
-- One bad event is no evidence either. `failing_receipt` is the period's only event, until a second one fails.
-- `outage_since` is the time of that failure. Until then, it is set only while Relay cannot connect.
--
-- A failed script or signature is reported too, but is no evidence against the receiver. A period that it starts has no
-- `last_failed_at`, and the receiver's first failure then starts a new period.
--
-- Attempts to deliver operational events start and end periods but never cause a report. Otherwise, two unreliable
-- endpoints could report each other forever.
--
-- Only the attempts in `p_held` and `p_held_tokens` count, unless their `o_class` is null. The caller must have locked
-- the states of `p_endpoints`.
create or replace function track_failures(
    p_endpoints uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_receipt uuid[],
    o_endpoint uuid[], o_class text[], o_error_class text[]
) returns jsonb language plpgsql as $$
#variable_conflict use_column
declare
    events jsonb := '[]';
    batch record;
    old_state endpoint_state;
    s endpoint_state;
    ordinal integer;
begin
    for batch in
        select o.endpoint, array_agg(o.ordinal order by o.ordinal) as ordinals
        from unnest(o_delivery, o_token, o_endpoint, o_class, o_error_class) with ordinality
            as o (delivery, token, endpoint, class, error_class, ordinal)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.class is not null
          and (o.class = 'success' or o.error_class is distinct from 'cut_short')
        group by o.endpoint order by o.endpoint
    loop
        select k.* into old_state from endpoint_state k where k.endpoint_id = batch.endpoint;
        s := old_state;
        foreach ordinal in array batch.ordinals loop
            if o_class[ordinal] = 'success' then
                -- The backlog may still have bad messages, which must not delay the next good one either.
                if fails_messages(s) then
                    s.newest_first_until := (select now() + interval '1 minute' from endpoints e
                                             where e.id = s.endpoint_id and holds_only_retries(e, o_delivery[ordinal]));
                end if;
                s.first_failed_at := null;
                s.last_error := null;
                s.failing_since := null;
                s.failed_attempts := null;
                s.failed_delivery := null;
                continue when s.failing_reported_at is null;
            elsif is_unsent_error(o_error_class[ordinal]) then
                if s.failing_since is null then
                    s.failing_since := now();
                    s.last_failed_at := null;
                end if;
            else
                if receiver_failing_since(s) is null
                   or s.last_failed_at < now() - interval '2 days' and s.last_failed_at < (
                    select now() - e.disable_after_seconds * interval '1 second' from endpoints e where e.id = s.endpoint_id
                ) then
                    s.failing_since := null;
                    s.failed_attempts := null;
                    s.failing_receipt := null;
                    s.outage_since := null;
                end if;
                if s.failing_receipt is null and s.outage_since is null then
                    s.failing_receipt := o_receipt[ordinal];
                elsif s.failing_receipt <> o_receipt[ordinal] then
                    s.failing_receipt := null;
                end if;
                s.outage_since := case when s.failing_receipt is null or not is_connected(o_error_class[ordinal])
                                       then coalesce(s.outage_since, now()) end;
                s.failing_since := coalesce(s.failing_since, now());
                s.last_failed_at := now();
            end if;
            if o_class[ordinal] <> 'success' then
                s.first_failed_at := least(s.first_failed_at, s.failing_since);
                s.last_error := o_error_class[ordinal];
                continue when s.failing_reported_at >= s.failing_since;
            end if;
            continue when (select is_operational(r.type) from receipts r where r.id = o_receipt[ordinal]);

            if o_class[ordinal] = 'success' then
                s.failing_reported_at := null;
                events := events || jsonb_build_object(
                    'type', 'relay.endpoint.recovered', 'endpoint_id', s.endpoint_id,
                    'delivery_id', o_delivery[ordinal]);
            else
                s.failed_attempts := coalesce(s.failed_attempts, 0) + 1;
                s.failed_delivery := o_delivery[ordinal];
                if s.failed_attempts >= 3 then
                    s.failing_reported_at := greatest(now(), s.failing_since);
                    events := events || failing_event(s);
                end if;
            end if;
        end loop;
        continue when s is not distinct from old_state;
        update endpoint_state k
        set failing_since = s.failing_since, failed_attempts = s.failed_attempts, failed_delivery = s.failed_delivery,
            failing_reported_at = s.failing_reported_at, last_failed_at = s.last_failed_at,
            failing_receipt = s.failing_receipt, outage_since = s.outage_since,
            first_failed_at = s.first_failed_at, last_error = s.last_error, newest_first_until = s.newest_first_until
        where k.endpoint_id = batch.endpoint;
    end loop;
    return events;
end $$;
