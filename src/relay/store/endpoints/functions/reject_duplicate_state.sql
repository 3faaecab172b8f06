-- Trigger: reject a second endpoint_state row for the same endpoint.
--
-- A unique index on `endpoint_id` alone would make every update check all row versions that an old snapshot keeps
-- alive. Inserts are rare, so they lock the endpoint and check here instead.
create or replace function reject_duplicate_state() returns trigger language plpgsql as $$ begin
    perform from endpoints e where e.id = new.endpoint_id for no key update;
    if exists (select from endpoint_state s where s.endpoint_id = new.endpoint_id) then
        raise exception using errcode = 'integrity_constraint_violation', constraint = tg_name, table = tg_table_name,
            message = format('endpoint %s has a state already', new.endpoint_id);
    end if;
    return new;
end $$;
