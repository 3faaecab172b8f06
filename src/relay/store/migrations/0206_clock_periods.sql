-- Track backward steps of the database's clock. See maintenance/schema.sql.

create table clock_periods (
    number integer primary key,
    read_at timestamptz not null,
    step interval,
    is_shifting boolean not null default false,
    shifted_tables text[] not null default '{}',
    reached jsonb
);

create type clock_shift as (
    step interval,
    since timestamptz,
    future timestamptz
);

create statistics clock_periods_fence on (passes_upgrade_fence()) from clock_periods;
alter statistics clock_periods_fence set statistics 0;
