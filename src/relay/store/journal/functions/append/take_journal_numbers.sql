-- Give each event the next number in its partition, and return the numbers by ordinal.
--
-- The partition heads are locked in order, and stay locked until commit. This keeps journal positions gapless and in
-- commit order.
create or replace function take_journal_numbers(p_events new_event[]) returns bigint[] language plpgsql as $$
declare
    counts integer[];  -- By partition.
    next_numbers bigint[];  -- By partition.
    numbers bigint[];  -- By ordinal.
    head record;
    event new_event;
begin
    foreach event in array p_events loop
        counts[event.partition] := coalesce(counts[event.partition], 0) + 1;
    end loop;
    -- An update locks its rows in no particular order.
    if cardinality(counts) > 1 then
        perform from journal_heads h where counts[h.partition] > 0 order by h.partition for no key update;
    end if;
    for head in
        update journal_heads h set next_number = h.next_number + counts[h.partition]
        where h.partition between array_lower(counts, 1) and array_upper(counts, 1) and counts[h.partition] > 0
        returning h.partition, h.next_number - counts[h.partition] as first_number
    loop
        next_numbers[head.partition] := head.first_number;
    end loop;
    foreach event in array p_events loop
        numbers[event.ordinal] := next_numbers[event.partition];
        next_numbers[event.partition] := next_numbers[event.partition] + 1;
    end loop;
    return numbers;
end $$;
