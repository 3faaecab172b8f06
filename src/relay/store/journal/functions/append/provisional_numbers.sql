-- Return a provisional `order_no` for each event of a large append, by ordinal, without locking the partition heads.
--
-- A provisional number is negative. The caller must hold its partitions' `large_appends` locks until it commits. A
-- partition's provisional numbers then sort like their events' journal numbers, because the head is past the events of
-- the previous holder. first_in_order compares them with real numbers.
create or replace function provisional_numbers(p_events new_event[]) returns bigint[] language plpgsql as $$
declare
    event record;
    numbers bigint[];
begin
    for event in
        select e.ordinal, (select h.next_number from journal_heads h where h.partition = e.partition)
                          + row_number() over (partition by e.partition order by e.ordinal) as number
        from unnest(p_events) e order by e.ordinal
    loop
        numbers[event.ordinal] := event.number - (1::bigint << 62);
    end loop;
    return numbers;
end $$;
