-- Choose `breaker_holds` for an endpoint that a gateway of 0.3.0 or earlier creates.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function default_breaker_holds() returns trigger language plpgsql as $$ begin
    new.breaker_holds := case when exists (select from tenants t where t.id = new.tenant and t.kind <> 'standard')
                              then 'retries' else 'all' end;
    return new;
end $$;
