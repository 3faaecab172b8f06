-- Return the 1-based positions of the events marked in `e_unique` whose tenant already has their event id, in a stored
-- event or earlier in the arrays. Void events and the positions in `p_skipped` do not count.
--
-- Appends with unique ids take turns in each partition until they commit, so the check sees every competing event.
create or replace function duplicate_events(
    e_partition smallint[], e_tenant text[], e_event_id text[], e_unique boolean[], p_skipped integer[]
) returns integer[] language plpgsql as $$
begin
    perform pg_advisory_xact_lock(hashtext('unique_event_ids'), p.partition)
    from (select distinct e.partition from unnest(e_partition, e_unique) as e (partition, is_unique)
          where e.is_unique order by e.partition) p;

    return array(
        select e.o::integer
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.o) as place
              from unnest(e_tenant, e_event_id, e_unique) with ordinality as x (tenant, event_id, is_unique, o)
              where x.is_unique and x.o <> all (p_skipped)) e
        where e.place > 1 or receipt_of_event(e.tenant, e.event_id) is not null
    );
end $$;
