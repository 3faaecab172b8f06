-- Trigger: count a delivery toward the dead-letter inflow signal when its status becomes dead, unless it was erased.
create or replace function count_dead_letter() returns trigger language plpgsql as $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
