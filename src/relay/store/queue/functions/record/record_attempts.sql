-- Store a batch of attempts, and update their deliveries, receipts and endpoints.
--
-- The dispatcher has already decided what each attempt does: see relay.domain.delivery.outcome and attempt_effects.
-- Repeating a call does not move a delivery or store an attempt twice, and reports the original result.
-- The steps take their locks in the standard order: the journal, then deliveries, receipts and endpoint states, each by
-- id. Operational events come last.
create or replace function record_attempts(
    p_attempts finished_attempt[], p_policy breaker_policy, p_may_postpone boolean,
    out is_postponed boolean,  -- Nothing was recorded, because an apply has locked one of the endpoints.
    out lost integer[],  -- The ordinals of the attempts that had lost their lease.
    out preacked integer[],  -- The ordinals of the attempts whose delivery an explicit ack had completed.
    out closed closed_receipt[],
    out breakers breaker_transition[],
    out blocked uuid[]  -- The endpoints that were held or disabled.
) language plpgsql as $$
declare
    attempts finished_attempt[];
    checked record;
    acked_receipts uuid[];
    unleased record;
    changes record;
    events jsonb;
begin
    lost := '{}'; preacked := '{}'; closed := '{}'; breakers := '{}'; blocked := '{}';
    is_postponed := p_may_postpone and locked_by_apply(array(select a.endpoint_id from unnest(p_attempts) a)) <> '{}';
    if is_postponed then
        return;
    end if;

    -- exemptions.sql
    attempts := exempt_test_events(p_attempts);
    attempts := exempt_canceled_deliveries(attempts);

    -- leases.sql
    checked := check_leases(attempts);

    -- deliveries.sql
    if cardinality(checked.preacked) > 0 then
        perform deliver_despite_cancellation(checked.preacked, checked.leased);
    end if;
    acked_receipts := transition_deliveries(checked.leased);
    perform store_attempts(checked.leased, checked.preacked, checked.stale);
    closed := closed_by_failed_tests(checked.leased);
    closed := closed || add_acks_to_receipts(acked_receipts);

    -- leases.sql
    if cardinality(checked.leased) < cardinality(attempts) then
        unleased := settle_unleased_attempts(checked.leased, checked.preacked, checked.stale);
        lost := unleased.lost;
        preacked := unleased.preacked;
        closed := closed || unleased.closed_earlier;
    end if;

    -- endpoints.sql
    changes := update_endpoints(checked.leased, checked.preacked, p_policy);
    breakers := changes.breakers;
    blocked := changes.blocked;

    -- events.sql
    events := changes.events || svix_attempt_events(checked.leased) || exhausted_attempt_events(checked.leased);
    if events <> '[]' then
        perform append_operational_events(events);
    end if;
end $$;
