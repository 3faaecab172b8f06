-- An event that no endpoint wanted is noted as it comes. Where it is taken back since no quorum has it, so is the note: it
-- was never accepted, and no list of dead letters has it. Where it is revived, it died then.
select lock_alone(array['receipts'::regclass, 'dead_letters_noted'::regclass]);
alter table dead_letters_noted add column letters smallint not null default 1;

create function note_unrouted_anew() returns trigger language plpgsql as $$ begin
    if old.void_at is null and new.void_at is not null and old.unrouted_at is not null then
        insert into dead_letters_noted (at, tenant, reason, letters) values (old.unrouted_at, old.tenant, 'no_route', -1);
    elsif old.void_at is not null and new.void_at is null and new.unrouted_at is not null then
        insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    end if;
    return null;
end $$;
create trigger an_unrouted_event_is_noted_anew after update of void_at on receipts
    for each row when (old.void_at is distinct from new.void_at) execute function note_unrouted_anew();
