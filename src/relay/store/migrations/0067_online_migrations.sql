-- The hash of the source file from which each SQL function was installed.
create table schema_functions (name text primary key, sha256 bytea not null);

-- The progress of each backfill migration.
create table schema_backfills (number integer primary key, cursor text not null, rows bigint not null);

-- See db/migrate/steps.py.
drop function if exists replaced_append_events, replaced_record_outcomes;
