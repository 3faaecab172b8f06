-- Trigger: count a delivery toward the dead-letter inflow signal when its status becomes dead.
create or replace function note_dead_letter() returns trigger language plpgsql as $$ begin
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
