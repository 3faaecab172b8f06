-- Append a batch of events: check the gateway's caches, decide which events are new, and store those.
--
-- An event's `ordinal` is its 1-based position in the batch. Its key, deliveries and result carry that ordinal, which
-- also indexes `p_payloads`, `p_options` and `p_schema_pins`. Payloads are not part of the rows, because reading a row
-- would copy them.
--
-- If `is_stale` is true or `changed_customers` lists positions in `p_customers`, nothing was written. Otherwise
-- `results` has one row per event, in no particular order.
--
-- The statements append_one_event and append_and_lease do the same for one ordinary event. Keep them in step.
create or replace function append_event_batch(
    -- The gateway's cached configuration. The customers are null if there are none.
    p_rules bigint, p_rules_mark uuid, p_credentials bigint, p_schemas bigint,
    p_customers text[], p_customer_uids text[],
    -- The batch. `p_options` and `p_keys` are null if no event has any. No two keys may be equal.
    p_tenants text[], p_endpoints uuid[], p_events new_event[], p_payloads bytea[], p_options event_options[],
    p_schema_pins boolean[], p_deliveries new_delivery[], p_keys new_key[], p_key_seconds double precision,
    -- The limit on each wait for a token bucket or an idempotency key, or null for the session's default.
    p_lock_timeout text,
    out is_stale boolean, out has_newer_rules boolean, out changed_customers bigint[], out results append_result[]
) language plpgsql as $$
declare
    config record;
    skipped append_result[] := '{}';  -- The results of the events that will not be stored.
begin
    perform set_config('lock_timeout', p_lock_timeout, true);

    -- 1. Check the gateway's caches.
    config := read_batch_config(p_rules, p_rules_mark, p_credentials, p_schemas, p_tenants, p_endpoints);
    is_stale := not config.is_current;
    has_newer_rules := config.rules <> p_rules;
    if is_stale then
        return;
    end if;
    if p_customers is not null then
        changed_customers := changed_customers(p_customers, p_customer_uids);
        if cardinality(changed_customers) > 0 then
            return;
        end if;
    end if;

    -- 2. Skip the events that exceed their tenant's rate limit.
    if config.has_rate_limits then
        skipped := apply_rate_limits(p_events, p_keys);
    end if;

    -- 3. Skip the events whose idempotency key is in use.
    if p_keys is not null then
        skipped := skipped || claim_keys(p_keys, p_key_seconds, p_options, ordinals_of(skipped));
    end if;

    -- The locks so far belong to single tenants. Every append must wait for the shared ones that follow.
    set local lock_timeout to default;

    -- 4. Skip the events whose event id must be unique and is taken.
    if p_options is not null then
        skipped := skipped || reject_taken_ids(p_events, p_keys, p_options, ordinals_of(skipped));
    end if;

    -- 5. Store the others.
    if cardinality(skipped) > 0 then
        p_events := events_except(p_events, ordinals_of(skipped));
        p_deliveries := deliveries_except(p_deliveries, ordinals_of(skipped));
    end if;
    results := skipped || store_events(p_events, p_payloads, p_options, p_schema_pins, p_deliveries, config.rules,
                                       config.ordered_endpoints, config.has_delays);
end $$;
