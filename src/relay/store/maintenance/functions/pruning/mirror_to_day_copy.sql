-- Apply a change of a journal partition to its copy, which the trigger's argument names.
--
-- An erasure must work even if the copy is gone or lacks a new column. resume_pruning then starts another copy.
create or replace function mirror_to_day_copy() returns trigger language plpgsql as $$
declare
    day_copy regclass := to_regclass(format('%I.%I', tg_table_schema, tg_argv[0]));
begin
    if day_copy is null then
        return null;
    end if;
    execute format('delete from %s where day = $1 and receipt_id = $2', day_copy) using old.day, old.receipt_id;
    if tg_op <> 'DELETE' then
        execute format('insert into %1$s select * from jsonb_populate_record(null::%1$s, $1)', day_copy)
        using to_jsonb(new);
    end if;
    return null;
end $$;
