-- Store the retention that newly appended Svix messages asked for, if their organization honors it.
create or replace function set_message_retention(p_events new_event[], p_seconds integer[]) returns void
language plpgsql as $$
declare
    event new_event;
begin
    foreach event in array p_events loop
        if honored_retention(event.tenant, p_seconds[event.ordinal]) is not null then
            update receipts r set payload_retention_seconds = p_seconds[event.ordinal] where r.id = event.receipt;
        end if;
    end loop;
end $$;
