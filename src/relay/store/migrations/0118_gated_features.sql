-- Record the oldest release that may use this database, and raise it when a feature is turned on.
--
-- functions: feature_release, gate_row_features, gated_features, raise_upgrade_fence, require_release
-- functions: require_upgraded_processes

select lock_alone(array['tenants'::regclass, 'endpoints', 'keys', 'sources', 'schemas', 'audit']);

create table upgrade_fence (oldest_schema integer primary key);
insert into upgrade_fence values (release_schema('0.1.0'));

drop trigger if exists endpoints_upgrade_gate on endpoints;
drop trigger if exists tenants_upgrade_gate on tenants;

create trigger gated_features after insert or update on tenants for each row execute function gate_row_features();
create trigger gated_features after insert or update on endpoints for each row execute function gate_row_features();
create trigger gated_features after insert or update on keys for each row execute function gate_row_features();
create trigger gated_features after insert or update on sources for each row execute function gate_row_features();
create trigger gated_features after insert or update on schemas for each row execute function gate_row_features();
create trigger gated_features after insert on audit for each row execute function gate_row_features();
