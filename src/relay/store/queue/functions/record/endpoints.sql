-- The step of record_attempts that applies attempts to their endpoints.

-- Update the endpoints' circuit breakers, holds and health, and disable those that asked for it.
--
-- Return the breakers' transitions, the endpoints that were held or disabled, and the operational events.
create or replace function update_endpoints(
    p_leased finished_attempt[], p_preacked finished_attempt[], p_policy breaker_policy,
    out breakers breaker_transition[], out blocked uuid[], out events jsonb
) language plpgsql as $$
declare
    attempts constant finished_attempt[] := p_leased || p_preacked;
    endpoint_ids constant record := endpoints_to_update(p_leased, p_preacked);
    holds endpoint_hold[];
    disabled record;
begin
    breakers := '{}'; blocked := '{}'; events := '[]';
    if endpoint_ids.troubled <> '{}' then
        holds := requested_holds(attempts, endpoint_ids.troubled);
        perform lock_states(endpoint_ids.troubled || array(select h.endpoint_id from unnest(holds) h));

        breakers := update_breakers(endpoint_ids.troubled, attempts, p_policy);
        blocked := hold_endpoints(holds);
        -- A delivery that was acked during the send is no failure, whatever the response.
        events := track_endpoint_health(array(
            select (a.endpoint_id, a.delivery_id, a.receipt_id, a.health_signal = 'success', a.failure_cause)::health_observation
            from unnest(p_leased) a
            where a.endpoint_id = any (endpoint_ids.troubled) and a.health_signal <> 'exempt'));

        disabled := disable_gone_endpoints(attempts);
        blocked := blocked || disabled.endpoint_ids;
        events := events || disabled.events;
    end if;
    if endpoint_ids.to_refresh <> '{}' then
        perform refresh_last_response(endpoint_ids.to_refresh);
    end if;
end $$;

-- Find the endpoints whose state the attempts can change. Successes at a healthy endpoint need no lock on its state.
--
-- An endpoint is `troubled` if it is unhealthy, or has any other attempt in the batch. `to_refresh` has those of the
-- rest whose `answered_at` is old.
create or replace function endpoints_to_update(
    p_leased finished_attempt[], p_preacked finished_attempt[], out troubled uuid[], out to_refresh uuid[]
) language plpgsql stable as $$
begin
    select coalesce(array_agg(b.endpoint_id) filter (where not (b.is_routine and is_healthy(s))), '{}'),
           coalesce(array_agg(b.endpoint_id) filter (where b.is_routine and is_healthy(s)
                                                       and is_last_response_stale(s, now())), '{}')
    into troubled, to_refresh
    from (
        select a.endpoint_id,
               bool_and(a.is_success and a.breaker_signal <> 'failed' and a.hold_seconds is null
                        and a.disable_reason is null) as is_routine
        from (select l.*, l.health_signal = 'success' as is_success from unnest(p_leased) l
              union all
              select p.*, p.outcome_class = 'success' from unnest(p_preacked) p) a
        group by a.endpoint_id
    ) b
    cross join lateral state_of(b.endpoint_id) s;
end $$;

-- Disable the endpoints whose response asked for it, such as a 410. The caller must have locked their states.
create or replace function disable_gone_endpoints(p_attempts finished_attempt[], out endpoint_ids uuid[], out events jsonb)
language plpgsql as $$
declare
    reasons text[];
begin
    select coalesce(array_agg(g.endpoint_id), '{}'), array_agg(g.reason) into endpoint_ids, reasons
    from (select a.endpoint_id, min(a.disable_reason) as reason from unnest(p_attempts) a
          where a.disable_reason is not null group by a.endpoint_id) g;
    events := case when endpoint_ids = '{}' then '[]' else disable_endpoints(endpoint_ids, reasons, 'gone') end;
end $$;
