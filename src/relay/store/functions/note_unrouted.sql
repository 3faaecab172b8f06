-- Trigger: count a new event that matched no rule toward the dead-letter inflow signal.
create or replace function note_unrouted() returns trigger language plpgsql as $$ begin
    insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    return null;
end $$;
