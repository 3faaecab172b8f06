-- Raise lock_not_available if another transaction keeps a lock on any of the given tables for 200 ms.
--
-- Call this before requesting an exclusive lock, so that the request does not queue behind a long reader such as
-- pg_dump.
create or replace function refuse_if_held(p_tables regclass[]) returns void language plpgsql as $$
declare
    here oid := (select d.oid from pg_database d where d.datname = current_database());
    holders text[] := array(
        select l.virtualtransaction from pg_locks l
        where l.locktype = 'relation' and l.database = here and l.relation = any (p_tables::oid[])
          and l.pid is distinct from pg_backend_pid());
    held regclass;
begin
    if holders = '{}' then
        return;
    end if;
    perform pg_sleep(0.2);
    select l.relation::regclass into held from pg_locks l
    where l.locktype = 'relation' and l.database = here and l.relation = any (p_tables::oid[])
      and l.virtualtransaction = any (holders)
    limit 1;
    if held is not null then
        raise exception using errcode = 'lock_not_available', message = format('%s is in use for long', held);
    end if;
end $$;
