-- Trigger: correct the dead-letter inflow signal when an unrouted event is voided or revived.
--
-- Voiding cancels the original count with a negative row at the original time. Reviving counts the event again now.
create or replace function recount_unrouted_event() returns trigger language plpgsql as $$ begin
    if old.void_at is null and new.void_at is not null and old.unrouted_at is not null then
        insert into dead_letters_noted (at, tenant, reason, letters) values (old.unrouted_at, old.tenant, 'no_route', -1);
    elsif old.void_at is not null and new.void_at is null and new.unrouted_at is not null then
        insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    end if;
    return null;
end $$;
