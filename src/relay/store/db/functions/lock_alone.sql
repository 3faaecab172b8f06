-- Take ACCESS EXCLUSIVE locks on the given tables, in order, without stalling other sessions.
--
-- A waiting lock request blocks every later query on the table. Each lock wait is therefore limited to 50 ms, and a
-- failed try releases its locks and pauses. Raise lock_not_available after 40 tries.
create or replace function lock_alone(p_tables regclass[]) returns void language plpgsql set lock_timeout = '50ms' as $$
declare
    wanted regclass;
begin
    for try in 1 .. 40 loop
        begin
            foreach wanted in array p_tables loop
                execute format('lock table only %s in access exclusive mode', wanted);
            end loop;
            return;
        exception when lock_not_available then
            if try = 40 then
                raise;
            end if;
        end;
        perform pg_sleep(0.05 + 0.1 * random());
    end loop;
end $$;
