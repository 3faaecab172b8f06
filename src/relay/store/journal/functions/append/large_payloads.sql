-- Storing a large payload can take seconds. Its event is therefore inserted before any shared lock is taken, and gets
-- its journal number afterward.

-- Insert the events with large payloads into the journal, and return their ordinals.
--
-- The rows get negative numbers that no concurrent transaction uses. The caller must call renumber_events before it
-- commits.
create or replace function insert_large_payloads(p_events new_event[], p_payloads bytea[], p_schema_pins boolean[])
returns integer[] language plpgsql as $$
declare
    large_bytes constant integer := 4 * 1024 * 1024;  -- LARGE_PAYLOAD_BYTES in journal/append.py.
    event new_event;
    ordinals integer[] := '{}';
    numbers bigint[];
begin
    if pg_column_size(p_payloads) <= large_bytes then
        return ordinals;
    end if;
    foreach event in array p_events loop
        if octet_length(p_payloads[event.ordinal]) > large_bytes then
            ordinals := ordinals || event.ordinal;
            numbers[event.ordinal] := -((pg_backend_pid()::bigint << 32) + event.ordinal);
            perform insert_events(array[event], p_payloads, p_schema_pins, numbers);
        end if;
    end loop;
    return ordinals;
end $$;

-- Give the events `p_ordinals` their journal numbers. `p_numbers` is indexed by ordinal.
--
-- The update also runs forget_words, so an event that commits late is not missing from a search block.
create or replace function renumber_events(p_events new_event[], p_ordinals integer[], p_numbers bigint[]) returns void
language plpgsql as $$
declare
    event new_event;
begin
    for event in select * from unnest(p_events) e where e.ordinal = any (p_ordinals) loop
        update journal j set number = p_numbers[event.ordinal], committed_at = clock_timestamp()
        where j.day = event.day and j.receipt_id = event.receipt;
    end loop;
end $$;
