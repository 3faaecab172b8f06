-- Apply a tenant's new payload retention to its stored events.
create or replace function rescan_payloads() returns trigger language plpgsql as $$
begin
    insert into payload_scans (tenant) values (new.id)
    on conflict (tenant) do update set reached_tenant = '', reached = null;
    return null;
end $$;
