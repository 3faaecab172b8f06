-- Large appends take turns in each partition, so that a small one never queues behind several at the head.

-- A group of small requests has at most twice a gateway's MAX_ROWS and MAX_BYTES, so it is never large.
create or replace function is_large_append(p_deliveries new_delivery[], p_payloads bytea[]) returns boolean
language sql stable as $$
    select cardinality(p_deliveries) > 4000 or pg_column_size(p_payloads) > 8 * 1024 * 1024
$$;

-- Take the `large_appends` lock of each of the events' partitions, in order, until commit.
create or replace function wait_for_large_appends(p_events new_event[]) returns void language plpgsql as $$
begin
    perform pg_advisory_xact_lock(hashtext('large_appends'), p.partition)
    from (select distinct e.partition from unnest(p_events) e order by e.partition) p;
end $$;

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
