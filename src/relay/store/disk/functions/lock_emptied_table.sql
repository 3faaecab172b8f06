-- Lock the largest table without partitions that pruning has nearly emptied, and return its name, or null if there is none.
--
-- Vacuum lets new rows reuse such space, but rarely returns it to the file system. The table must have fewer than
-- `p_rows` rows, and must not be in `p_skipped`. `p_row_bytes` is a generous size for a row with its index entries.
create or replace function lock_emptied_table(p_rows integer, p_row_bytes integer, p_skipped text[]) returns text
language plpgsql as $$
declare
    min_saving constant bigint := 1024 * 1024;
    candidate record;
    live bigint;
begin
    for candidate in
        select t.name, s.bytes
        from unnest('{receipts,deliveries,event_subjects,past_generations,idempotency_keys}'::text[]) as t (name)
        cross join lateral (select pg_relation_size(t.name::regclass) + pg_indexes_size(t.name::regclass) as bytes) s
        where s.bytes > min_saving and t.name <> all (p_skipped)
        order by s.bytes desc
    loop
        execute format('select count(*) from (select from %I limit $1) r', candidate.name) into live using p_rows;
        if live < p_rows and candidate.bytes > 2 * live * p_row_bytes + min_saving then
            perform raise_if_locked(array[candidate.name::regclass]);
            perform lock_alone(array[candidate.name::regclass]);
            return candidate.name;
        end if;
    end loop;
    return null;
end $$;
