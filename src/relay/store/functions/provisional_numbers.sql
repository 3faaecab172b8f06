-- Return a provisional `order_no` for each event of a large append, by ordinal, without locking the partition heads.
--
-- A provisional number is negative. Among themselves, a partition's provisional numbers sort like their events' journal
-- numbers, because such appends take turns until they commit. first_in_order compares them with the other numbers.
create or replace function provisional_numbers(p_events new_event[]) returns bigint[] language plpgsql as $$
declare
    event record;
    numbers bigint[];
begin
    perform pg_advisory_xact_lock(hashtext('provisional_numbers'), p.partition)
    from (select distinct e.partition from unnest(p_events) e order by e.partition) p;

    -- This statement has a later snapshot, so the heads are past the events of the previous turn.
    for event in
        select e.ordinal, (select h.next_number from journal_heads h where h.partition = e.partition)
                          + row_number() over (partition by e.partition order by e.ordinal) as number
        from unnest(p_events) e order by e.ordinal
    loop
        numbers[event.ordinal] := event.number - (1::bigint << 62);
    end loop;
    return numbers;
end $$;
