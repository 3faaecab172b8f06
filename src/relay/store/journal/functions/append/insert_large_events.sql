-- Insert the events whose payloads exceed `p_bytes` into the journal, and return their ordinals, or null.
--
-- The rows get negative numbers that no concurrent transaction uses. The caller must replace them before it commits.
-- That update also runs forget_words, so an event that commits late is not missing from a search block.
create or replace function insert_large_events(p_events new_event[], p_payloads bytea[], p_bytes integer)
returns integer[] language plpgsql as $$
declare
    event new_event;
    ordinals integer[];
    numbers bigint[];
begin
    foreach event in array p_events loop
        if octet_length(p_payloads[event.ordinal]) > p_bytes then
            ordinals := ordinals || event.ordinal;
            numbers[event.ordinal] := -((pg_backend_pid()::bigint << 32) + event.ordinal);
            perform insert_events(array[event], p_payloads, numbers);
        end if;
    end loop;
    return ordinals;
end $$;
