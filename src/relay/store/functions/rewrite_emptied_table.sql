-- Rewrite one table without partitions that pruning has nearly emptied, and return its name, or null if there is none.
--
-- Vacuum lets new rows reuse such space, but rarely returns it to the file system. A rewrite locks the table, so it
-- needs fewer than `p_rows` rows. `p_row_bytes` is a generous size for a row with its index entries.
create or replace function rewrite_emptied_table(p_rows integer, p_row_bytes integer) returns text language plpgsql as $$
declare
    min_saving constant bigint := 1024 * 1024;
    candidate record;
    live bigint;
begin
    for candidate in
        select i.indrelid::regclass as relation, c.relname as primary_key, s.bytes
        from pg_index i join pg_class c on c.oid = i.indexrelid
        cross join lateral (select pg_relation_size(i.indrelid) + pg_indexes_size(i.indrelid) as bytes) s
        where i.indisprimary and s.bytes > min_saving
          and i.indrelid = any ('{receipts,deliveries,event_subjects,past_generations,idempotency_keys}'::regclass[])
        order by s.bytes desc
    loop
        execute format('select count(*) from (select from %s limit $1) r', candidate.relation) into live using p_rows;
        if live < p_rows and candidate.bytes > 2 * live * p_row_bytes + min_saving then
            perform raise_if_locked(array[candidate.relation]);
            perform lock_alone(array[candidate.relation]);
            execute format('cluster %s using %I', candidate.relation, candidate.primary_key);
            execute format('alter table %s set without cluster', candidate.relation);
            return candidate.relation::text;
        end if;
    end loop;
    return null;
end $$;
