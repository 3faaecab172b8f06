-- The steps of record_attempts that report single deliveries. Each returns events for append_operational_events.

-- Report the deliveries whose attempts or time ran out.
create or replace function exhausted_attempt_events(p_attempts finished_attempt[]) returns jsonb
language plpgsql stable as $$
declare
    a finished_attempt;
    events jsonb[] := '{}';
begin
    foreach a in array p_attempts loop
        if a.dead_reason = 'exhausted' then
            events := events || exhausted_event(a.endpoint_id, a.delivery_id, 'exhausted');
        end if;
    end loop;
    return to_jsonb(events);
end $$;

-- Report a delivery whose fourth attempt fails, and report it again if it then succeeds, as Svix does.
--
-- Without keeps_history, the attempt may not be stored, so the event describes it for svix_event_payload.
create or replace function svix_attempt_events(p_attempts finished_attempt[]) returns jsonb language plpgsql stable as $$
declare
    failing_attempt constant integer := 4;
    a finished_attempt;
    event_type text;
    events jsonb[] := '{}';
begin
    foreach a in array p_attempts loop
        event_type := case
            when a.outcome_class <> 'success' and a.attempt = failing_attempt then 'relay.svix.message.attempt.failing'
            when a.outcome_class = 'success' and a.attempt > failing_attempt then 'relay.svix.message.attempt.recovered'
        end;
        continue when event_type is null;
        events := events || jsonb_build_object(
            'type', event_type, 'endpoint_id', a.endpoint_id, 'delivery_id', a.delivery_id, 'status_code', a.status_code,
            'attempt_at', case when not keeps_history() then attempt_started_at(a.claimed_at, a.wait_ms) end);
    end loop;
    return to_jsonb(events);
end $$;
