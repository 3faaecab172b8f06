-- Rewrite a table that the caller has locked. CLUSTER reads only the live rows, and can run in a transaction.
create or replace function rewrite_table(p_table regclass) returns void language plpgsql as $$
begin
    execute format('cluster %s using %I', p_table, (
        select c.relname from pg_index i join pg_class c on c.oid = i.indexrelid
        where i.indrelid = p_table and i.indisprimary));
    execute format('alter table %s set without cluster', p_table);
end $$;
