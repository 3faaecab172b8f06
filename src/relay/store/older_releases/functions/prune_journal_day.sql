-- Prune a day for a dispatcher of 0.1.0 or 0.2.0, which calls this once an hour in a single transaction.
--
-- It takes the same steps as a current dispatcher, so that both can work on one day. It stops after a minute, and
-- before a large copy, because creating the copy blocks the day's readers until the transaction ends.
--
-- Remove this when support for upgrades from 0.2.0 ends.
create or replace function prune_journal_day(p_day date, p_first uuid, p_last uuid, p_delivered double precision)
returns table (result text, gone bigint, kept bigint) language plpgsql as $$
declare
    step_rows constant integer := 1000;
    step_bytes constant bigint := 8 * 1024 * 1024;
begin
    while clock_timestamp() < statement_timestamp() + interval '1 minute' loop
        select * into result, gone, kept from advance_pruning(p_day, p_first, p_last, p_delivered, step_rows, step_bytes);
        if result <> 'unfinished' then
            return next;
            return;
        end if;
        exit when exists (select from old_days o where o.day = p_day and o.phase = 'copy' and o.kept_bytes > step_bytes);
    end loop;
    return query select 'kept', 0::bigint, 0::bigint;
end $$;
