-- Park a finished delivery that becomes pending again, or mark the key of an ordered delivery that has finished.
--
-- Also mark the key when a delivery of a series is pending again after a claim, because it can then be replaced.
-- A dead letter stays in its series, even if it does not block its key. A delivery that a script cancels leaves it.
create or replace function keep_order() returns trigger language plpgsql as $$ begin
    if new.status = 'pending' and old.status <> 'in_flight' then
        if new.order_key is not null
           or exists (select from endpoints e where e.id = new.endpoint_id and e.ordering <> 'none') then
            perform order_deliveries(array[new.id]);
        end if;
        return null;
    end if;
    if new.status = 'dead' then
        update deliveries d set order_key = null, order_no = case when d.series is not null then d.order_no end
        where d.id = new.id
          and not (select blocks_key(e.on_dead_letter, new.dead_reason, new.discarded_at)
                   from endpoints e where e.id = new.endpoint_id);
    elsif new.series is not null and new.status = 'delivered' and is_canceled(new.script_runs, new.generation) then
        update deliveries d set series = null where d.id = new.id;
    end if;
    if new.series is not null and new.status <> 'pending' and new.canceled_at is null then
        perform mark_series(new.tenant, new.endpoint_id, new.series);
    end if;
    insert into order_marks (tenant, endpoint_id, order_key)
    select new.tenant, new.endpoint_id, new.order_key where new.order_key is not null;
    return null;
end $$;
