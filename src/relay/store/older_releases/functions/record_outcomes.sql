-- Adapt the recorder of versions 0.1.0 to 0.4.0 to record_attempts. Remove this when support for 0.4.0 ends.
--
-- The o_* arrays hold one element per attempt. `o_answered` is true for a response, false for a failure, and null if the
-- attempt was inconclusive. An infinite `o_hold` disables the endpoint, with `o_hold_reason` as the reason. The reason
-- 'global' holds the whole transport. A null `p_threshold` turns circuit breakers off.
--
-- Return one row per attempt. `moved` is true if it was applied, false if its lease was lost, and null if an explicit
-- ack came first. `outcome` is set if its receipt closed. Further rows, with a null `delivery_id`, have an endpoint's id
-- in `lane`. They report a breaker's transition, or have a null `breaker` if the endpoint was held or disabled.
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
declare
    marks_no_early_probes constant boolean := session_schema() = release_schema('0.3.0');
    a finished_attempt;
    attempts finished_attempt[] := '{}';
    is_script_failure boolean;
    result record;
begin
    for i in 1 .. cardinality(o_delivery) loop
        a.ordinal := i;
        a.delivery_id := o_delivery[i];
        a.lease_token := o_token[i];
        a.receipt_id := o_receipt[i];
        a.endpoint_id := o_endpoint[i];
        a.claimed_at := o_claimed_at[i];
        a.attempt := o_attempt[i];
        a.generation := o_generation[i];

        a.outcome_class := o_class[i]::outcome_class;
        a.reason := o_reason[i];
        a.status_code := o_status_code[i];
        a.error_class := o_error_class[i];
        a.snippet := o_snippet[i];
        a.response_headers := o_headers[i];
        a.display_url := o_display_url[i];
        a.wait_ms := o_wait_ms[i];
        a.connect_ms := o_connect_ms[i];
        a.send_ms := o_send_ms[i];
        a.first_byte_ms := o_first_byte_ms[i];
        a.total_ms := o_total_ms[i];

        a.transition := replace(o_move[i], 'free_retry', 'retry')::attempt_transition;
        a.delay_seconds := o_delay[i];
        a.dead_reason := o_dead_reason[i]::dead_reason;
        a.is_free_retry := o_move[i] = 'free_retry';
        if marks_no_early_probes and o_move[i] = 'retry' then
            a.is_free_retry := (select (s.probe_search).probed_early_at = a.claimed_at from state_of(a.endpoint_id) s) is true;
        end if;

        -- These releases leave the rules of relay.domain.delivery.attempt_effects to the database.
        is_script_failure := o_answered[i] is null and a.dead_reason = 'transformation_failed';
        a.breaker_signal := case when is_script_failure then 'exempt' when o_answered[i] then 'responded'
                                 when not o_answered[i] then 'failed' else 'inconclusive' end::breaker_signal;
        a.failure_cause := case when a.outcome_class = 'success' then null
                                when is_script_failure then 'transformation_failed'
                                when a.error_class = 'cut_short' then null
                                when a.status_code >= 300 then 'http_' || a.status_code
                                else coalesce(a.error_class, 'rejected') end;
        a.health_signal := case when a.outcome_class = 'success' then 'success'
                                when a.failure_cause is null then 'exempt' else 'failure' end::health_signal;
        a.hold_seconds := nullif(o_hold[i], 'infinity');
        a.holds_transport := o_hold_reason[i] is not distinct from 'global';
        a.disable_reason := case when o_hold[i] = 'infinity' then o_hold_reason[i] end;
        attempts := attempts || a;
    end loop;

    result := record_attempts(
        attempts, (p_threshold is not null, p_threshold, p_cooldown, p_max_cooldown)::breaker_policy, p_may_postpone => false);

    return query
        select null::uuid, null::uuid, false, null::receipt_outcome, b.endpoint_id, b.state, b.trips
        from unnest(result.breakers) b
        union all
        select null, null, false, null, b.id, null, null from unnest(result.blocked) as b (id)
        union all
        select t.delivery_id, t.lease_token, case when t.ordinal <> all (result.preacked) then t.ordinal <> all (result.lost) end,
               c.outcome, null, null, null
        from unnest(attempts) t left join unnest(result.closed) c on c.receipt_id = t.receipt_id;
end $$;
