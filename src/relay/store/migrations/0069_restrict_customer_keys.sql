-- An organization's choice to give its customers' keys the same caps as portal sessions.
--
-- functions: check_tenant_features, oldest_running_schema, require_upgraded_processes
-- functions: clear_key_ownership, session_schema

select lock_alone(array['tenants'::regclass, 'endpoints'::regclass]);

alter table tenants add column restrict_customer_keys boolean not null default false;

create trigger tenants_upgrade_gate after insert or update on tenants
for each row when (new.restrict_customer_keys) execute function check_tenant_features();

-- Every change to an endpoint's configuration sets `headers`.
create trigger endpoints_key_ownership before update of headers on endpoints
for each row execute function clear_key_ownership();
