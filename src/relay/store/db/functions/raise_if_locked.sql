-- Raise lock_not_available if another transaction keeps a lock on any of the given tables for 200 ms.
--
-- Call this before requesting an exclusive lock, so that the request does not queue behind a long reader such as
-- pg_dump.
create or replace function raise_if_locked(p_tables regclass[]) returns void language plpgsql as $$
declare
    database_id oid := (select d.oid from pg_database d where d.datname = current_database());
    holders text[] := array(
        select l.virtualtransaction from pg_locks l
        where l.locktype = 'relation' and l.database = database_id and l.relation = any (p_tables::oid[])
          and l.pid is distinct from pg_backend_pid());
    locked_table regclass;
begin
    if holders = '{}' then
        return;
    end if;
    perform pg_sleep(0.2);
    select l.relation::regclass into locked_table from pg_locks l
    where l.locktype = 'relation' and l.database = database_id and l.relation = any (p_tables::oid[])
      and l.virtualtransaction = any (holders)
    limit 1;
    if locked_table is not null then
        raise exception using errcode = 'lock_not_available',
            message = format('%s is locked by a long transaction', locked_table);
    end if;
end $$;
