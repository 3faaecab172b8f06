-- The upgrade gate, for features that an older process would mishandle. See db/upgrade_gate.py.
--
-- functions: check_claim_version, check_endpoint_features, endpoint_features, is_outdated_session
-- functions: oldest_running_schema, require_upgraded_processes, session_schema

-- Versions 0.1.0 and 0.2.0 do not announce their schema, so record which of them this database last served. At startup,
-- both mark their encryption key, but only 0.2.0 publishes its settings.
create table unannounced_schema (number integer primary key);
insert into unannounced_schema
select case when exists (select from key_marks) and not exists (select from service_settings) then 41 else 66 end;

select lock_alone(array['deliveries'::regclass, 'endpoints'::regclass]);

create trigger endpoints_upgrade_gate after insert or update on endpoints
for each row execute function check_endpoint_features();

create trigger deliveries_upgrade_gate after update of claimed_at on deliveries
for each row when (new.status = 'in_flight' and is_outdated_session()) execute function check_claim_version();
