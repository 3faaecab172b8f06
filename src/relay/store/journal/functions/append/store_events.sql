-- Store new events with their deliveries and receipts, and return the result `appended` for each.
--
-- Step 3 locks the partition heads until commit, which blocks every other append to those partitions. Put new work
-- before it, unless that work needs the journal numbers.
create or replace function store_events(
    p_events new_event[], p_payloads bytea[], p_options event_options[], p_schema_pins boolean[],
    p_deliveries new_delivery[], p_rules bigint, p_ordered_endpoints uuid[], p_has_delays boolean
) returns append_result[] language plpgsql as $$
declare
    has_ordered constant boolean := cardinality(p_ordered_endpoints) > 0;
    is_large constant boolean := is_large_append(p_deliveries, p_payloads);
    closed uuid[];  -- The receipts that closed at once.
    inserted_early integer[];  -- The ordinals of the events with large payloads.
    numbers bigint[];  -- The journal numbers, by ordinal.
begin
    if cardinality(p_events) = 0 then
        return '{}';
    end if;

    -- 1. Write the rows that need no journal number.
    if p_has_delays or has_future_times(p_options) then
        perform insert_scheduled_deliveries(p_events, p_options, p_deliveries, p_ordered_endpoints);
    else
        perform insert_unordered_deliveries(p_deliveries, p_ordered_endpoints);
    end if;
    closed := insert_receipts(p_events, p_rules);
    if p_options is not null then
        perform store_event_options(p_events, p_options);
    end if;

    -- 2. Do the slow writes of a large append now, with provisional numbers.
    inserted_early := insert_large_payloads(p_events, p_payloads, p_schema_pins);
    if is_large then
        perform wait_for_large_appends(p_events);
        if has_ordered then
            perform insert_parked_deliveries(p_events, p_options, p_deliveries, provisional_numbers(p_events),
                                             p_ordered_endpoints);
        end if;
    end if;

    -- 3. Lock the partition heads, and number the events.
    numbers := take_journal_numbers(p_events);

    -- 4. Write the rows that need those numbers.
    if cardinality(inserted_early) = 0 then
        perform insert_events(p_events, p_payloads, p_schema_pins, numbers);
    else
        perform insert_events(events_except(p_events, inserted_early), p_payloads, p_schema_pins, numbers);
        perform renumber_events(p_events, inserted_early, numbers);
    end if;
    if has_ordered and not is_large then
        perform insert_parked_deliveries(p_events, p_options, p_deliveries, numbers, p_ordered_endpoints);
    end if;

    return array(
        select event_result(e.ordinal, 'appended', p_number => numbers[e.ordinal],
                            p_is_closed => e.receipt = any (closed))
        from unnest(p_events) e);
end $$;
