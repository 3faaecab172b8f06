-- Return the result `conflict` for each event whose event id must be unique and is taken, and free the idempotency
-- key that it has just claimed. The events `p_skipped` are ignored.
create or replace function reject_taken_ids(
    p_events new_event[], p_keys new_key[], p_options event_options[], p_skipped integer[]
) returns append_result[] language plpgsql as $$
declare
    candidates constant new_event[] := array(
        select e from unnest(p_events) e where p_options[e.ordinal].has_unique_id and e.ordinal <> all (p_skipped));
    duplicate integer;
    conflicts append_result[] := '{}';
begin
    if cardinality(candidates) = 0 then
        return conflicts;
    end if;
    for duplicate in select * from duplicate_events(candidates) loop
        conflicts := conflicts || event_result(duplicate, 'conflict');
        delete from idempotency_keys i using unnest(p_keys) k
        where k.ordinal = duplicate and (i.tenant, i.source, i.key) = (k.tenant, k.source, k.key);
    end loop;
    return conflicts;
end $$;

-- Return the ordinals of the events whose tenant already has their event id, in a stored event or in an earlier one of
-- `p_events`. Void events do not count.
--
-- Appends with unique ids take turns in each partition until they commit, so the check sees every competing event.
create or replace function duplicate_events(p_events new_event[]) returns setof integer language plpgsql as $$
begin
    perform pg_advisory_xact_lock(hashtext('unique_event_ids'), p.partition)
    from (select distinct e.partition from unnest(p_events) e order by e.partition) p;

    return query
        select e.ordinal
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.ordinal) as occurrence
              from unnest(p_events) x where x.event_id is not null) e
        -- Any number of events can share an id, so stop at the first.
        where e.occurrence > 1
           or exists (select from receipts_with_event_id(e.tenant, e.event_id) r where not r.is_void);
end $$;
