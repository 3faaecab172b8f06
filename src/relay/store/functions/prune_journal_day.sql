-- Delete a day's events that are past retention, and record their positions in pruned_ranges.
--
-- `p_first` and `p_last` bound the day's ids, and `p_delivered` is the retention in days (see events_to_keep). The
-- result is `dropped` (the partition is gone), `thinned` (it was rewritten with the few events that must stay), `kept`
-- (too much must stay, or an idempotency key still refers to the day), `elsewhere` (another session is pruning it) or
-- `absent`. A large day that is kept is not checked again for six hours.
--
-- Writes to the day are blocked throughout, and reads only during the final drop or rewrite. Any transaction that
-- requeues an old event must read that event first. It is then either seen by the final check, which raises
-- lock_not_available, or finds the event gone. sweep_pruned_day deletes the receipts and deliveries later.
create or replace function prune_journal_day(p_day date, p_first uuid, p_last uuid, p_delivered double precision)
returns table (result text, gone bigint, kept bigint) language plpgsql set timezone = 'UTC' as $$
#variable_conflict use_column
declare
    max_kept constant integer := 50000;
    max_kept_bytes constant bigint := 64 * 1024 * 1024;
    small_bytes constant bigint := 1024 * 1024;
    day_table regclass;
    kept_ids uuid[];
    kept_bytes bigint;
    total bigint;
    partitions smallint[];
    firsts bigint[];
    lasts bigint[];
begin
    if not pg_try_advisory_xact_lock(hashtext('prune_journal_day'), p_day - date '2000-01-01') then
        return query select 'elsewhere', 0::bigint, 0::bigint;
        return;
    end if;
    select p.child into day_table from partitions_of('journal') p
    where p.from_at = p_day::timestamptz and p.below_at = (p_day + 1)::timestamptz;
    if day_table is null then
        return query select 'absent', 0::bigint, 0::bigint;
        return;
    end if;
    perform raise_if_locked(array[day_table]);
    execute format('lock table %s in share mode', day_table);

    select count(*) into total from journal j where j.day = p_day;
    if exists (select from idempotency_keys k
               where k.journal_day = p_day and k.expires_at > now() - interval '1 hour') then
        kept_ids := null;
    else
        kept_ids := events_to_keep(p_day, p_first, p_last, p_delivered, max_kept + 1);
        select coalesce(sum(octet_length(j.payload)), 0) into kept_bytes
        from unnest(kept_ids) as s (id) join journal j on j.day = p_day and j.receipt_id = s.id;
    end if;
    if kept_ids is null or cardinality(kept_ids) > max_kept or cardinality(kept_ids) >= total and total > 0
       or kept_bytes > max_kept_bytes or cardinality(kept_ids) > total / 2 and kept_bytes > small_bytes then
        insert into old_days as o (day, kept, look_again_at)
        values (p_day, total, now() + case when total > 10000 then interval '6 hours' else interval '0' end)
        on conflict (day) do update set kept = excluded.kept, look_again_at = excluded.look_again_at;
        return query select 'kept', 0::bigint, total;
        return;
    end if;

    with island as (
        select i.partition, int8range(min(i.number), max(i.number), '[]') as span
        from (select j.partition, j.number,
                     j.number - row_number() over (partition by j.partition order by j.number) as island
              from journal j where j.day = p_day and j.receipt_id <> all (kept_ids)) i
        group by i.partition, i.island
    ), spans as (
        select i.partition, i.span from island i
        union all
        select p.partition, int8range(p.first, p.last, '[]') from pruned_ranges p where p.day = p_day
    )
    select array_agg(r.partition), array_agg(lower(r.span)), array_agg(upper(r.span) - 1)
    into partitions, firsts, lasts
    from (select k.partition, unnest(range_agg(k.span)) as span from spans k group by k.partition) r;
    delete from pruned_ranges p where p.day = p_day;
    insert into pruned_ranges (day, partition, first, last)
    select p_day, n.partition, n.first, n.last from unnest(partitions, firsts, lasts) as n (partition, first, last);
    insert into old_days as o (day, kept, look_again_at, pruned_at)
    values (p_day, cardinality(kept_ids), now(), now())
    on conflict (day) do update
        set kept = excluded.kept, look_again_at = excluded.look_again_at, pruned_at = excluded.pruned_at,
            swept_at = null;

    if kept_ids = '{}' then
        perform raise_if_locked(array['journal'::regclass, day_table]);
        perform lock_alone(array['journal'::regclass, day_table]);
    else
        create temporary table kept_events on commit drop as
            select j.* from unnest(kept_ids) as s (id) join journal j on j.day = p_day and j.receipt_id = s.id;
        perform raise_if_locked(array[day_table]);
        perform lock_alone(array[day_table]);
    end if;
    if exists (select from outstanding_between(p_first, p_last, max_kept + 1) o where o.id <> all (kept_ids)) then
        raise exception using errcode = 'lock_not_available',
            message = format('an event in %s was requeued', day_table);
    end if;
    if kept_ids = '{}' then
        execute format('drop table %s', day_table);
    else
        execute format('truncate %s', day_table);
        execute format('insert into %s select * from kept_events', day_table);
        drop table kept_events;
    end if;
    return query select case when kept_ids = '{}' then 'dropped' else 'thinned' end, total - cardinality(kept_ids),
                        cardinality(kept_ids)::bigint;
end $$;
