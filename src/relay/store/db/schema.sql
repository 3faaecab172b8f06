-- The record of migrations, and the fence that keeps older releases out.

-- The applied migrations. A new database records them all without running them, because every start checks the hashes.
-- An interrupted first start may have left this table empty.
create table if not exists schema_migrations (
    number integer primary key,
    name text not null,
    sha256 bytea not null,
    applied_at timestamptz not null default now()
);

-- The hash of the source from which each SQL function was installed.
create table schema_functions (
    name text primary key,
    sha256 bytea not null
);

-- The progress of backfill migrations, so that an interrupted one continues.
create table schema_backfills (
    number integer primary key,
    cursor text not null,
    rows bigint not null
);
-- This row says that no endpoint is stored in an old form. See upgrade/conversion.py.
insert into schema_backfills values (0, 'finished', 0);

-- One row: the schema number of the oldest release that may use this database. See upgrade_gate.py.
-- An unfinished upgrade can hold it higher: see migrate/fence_hold.py.
create table upgrade_fence (oldest_schema integer primary key);
insert into upgrade_fence values (release_schema('0.14.0'));

-- The planner evaluates a table's statistics expressions whenever it plans a query on it. This one fails for a process
-- that is fenced out, and collects no statistics. Every release must be able to read the tables above.
grant execute on function passes_upgrade_fence to public;
do $$
declare
    fenced text;
begin
    for fenced in
        select p.name from table_policies() p
        where p.name not in ('schema_migrations', 'schema_functions', 'schema_backfills', 'upgrade_fence')
    loop
        execute format('create statistics %I on (passes_upgrade_fence()) from %I', fenced || '_fence', fenced);
        execute format('alter statistics %I set statistics 0', fenced || '_fence');
    end loop;
end $$;

-- The planner ignores the statistics of an insert's target, and processes insert into these tables without reading.
alter table heartbeats add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table service_settings add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table commit_minutes add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table acks_counted add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table recent_attempts add constraint upgrade_fence check (passes_upgrade_fence()) not valid;

-- Raise the fence when a row turns on a feature that an older release would mishandle. See `gated_features`.
create trigger gated_features after insert or update on tenants for each row execute function gate_row_features();
create trigger gated_features after insert or update on endpoints for each row execute function gate_row_features();
create trigger gated_features after insert or update on keys for each row execute function gate_row_features();
create trigger gated_features after insert or update on sources for each row execute function gate_row_features();
create trigger gated_features after insert or update on schemas for each row execute function gate_row_features();
create trigger gated_features after insert on audit for each row execute function gate_row_features();
