-- Fence out the releases before `p_release` when this transaction commits. Return false if one of them is connected.
--
-- The caller may hold the versions row, so it does not wait long for an apply that is raising the fence too.
create or replace function raise_upgrade_fence(p_release text) returns boolean
language plpgsql set lock_timeout = '500ms' as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    needed constant integer := release_schema(p_release);
    admitted integer := (select f.oldest_schema from upgrade_fence f);
begin
    if admitted >= needed then
        return true;
    elsif oldest_running_schema() < needed then
        return false;
    end if;
    -- Concurrent calls take turns, so that they do not mistake each other's locks for an older session's.
    select f.oldest_schema into admitted from upgrade_fence f for update;
    -- An admitted session holds its schema's lock. One that arrives later waits for this transaction.
    for older in admitted .. needed - 1 loop
        if not pg_try_advisory_xact_lock(schema_lock, older) then
            return false;
        end if;
    end loop;
    update upgrade_fence set oldest_schema = needed where oldest_schema < needed;
    return true;
end $$;
