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
        where e.occurrence > 1 or receipt_of_event(e.tenant, e.event_id) is not null;
end $$;
