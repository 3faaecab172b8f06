-- Queue a held payload for expiry, because its receipt has closed or its event is void.
create or replace function release_payload() returns trigger language plpgsql as $$
begin
    insert into payload_expiries (receipt_id, tenant) values (new.id, new.tenant)
    on conflict (receipt_id) do update set due_at = null;
    return null;
end $$;
