-- The progress of retention, and what running processes report about themselves.

-- The journal's days that are past retention. Pruning passes over a day in steps: see `advance_pruning`.
create table old_days (
    day date primary key,
    kept bigint not null,  -- The events that the latest pass had to keep.
    look_again_at timestamptz not null,  -- When retention next checks the day.
    phase text,  -- The phase of the pass in progress.
    reached uuid not null default '00000000-0000-0000-0000-000000000000',  -- The last receipt that the phase handled.
    gone bigint not null default 0,  -- The events that the latest pass deleted.
    kept_bytes bigint not null default 0,
    stops uuid[],  -- The receipts at which a copying step stops, so that it scans a bounded number of deleted rows.
    copy_schema integer,  -- The latest migration when the day's copy was created.
    compacted_bytes bigint  -- `kept_bytes` when a copy last replaced the partition.
);

-- The journal positions that were removed on purpose, so that `relay admin verify` can tell them from lost ones.
create table pruned_ranges (
    day date not null,
    partition smallint not null check (partition between 0 and 15),
    first bigint not null check (first >= 1),
    last bigint not null,
    pruned_at timestamptz not null default now(),
    by_retention boolean not null default true,  -- False for a customer's deletion or a tenant move.
    primary key (day, partition, first),
    check (last >= first)
);
create index pruned_ranges_by_retention on pruned_ranges (day) where by_retention;

-- One row: the delivery up to which retention has cleared the `success_*` columns of `deliveries`.
create table success_expiry (reached uuid not null);
alter table success_expiry replica identity full;
insert into success_expiry values ('00000000-0000-0000-0000-000000000000');

-- When each process last reported.
create table heartbeats (
    process uuid primary key,
    kind text not null,
    reported_at timestamptz not null
) with (fillfactor = 50);

-- The settings of the gateway and of the dispatcher that started last, for `relay doctor`. Secrets are masked.
create table service_settings (
    kind text primary key,
    settings jsonb not null
);

-- The periods between backward steps of the database's clock. Past ones are kept, because IDs keep their times.
-- See functions/clock/.
create table clock_periods (
    number integer primary key,
    read_at timestamptz not null,  -- The clock's latest reading in this period.
    step interval,  -- How far the clock then went back. Null for the current period.
    is_shifting boolean not null default false,  -- Whether stored times have yet to move by `step`.
    shifted_tables text[] not null default '{}',
    reached jsonb,  -- The key of the last row that the shift has handled in the next table.
    accepting_at timestamptz,  -- When a gateway could last accept events.
    -- The latest long gap, in which no gateway could. See `record_intake`.
    gap_since timestamptz,
    gap_until timestamptz
);

create type clock_shift as (
    step interval,
    since timestamptz,  -- When the step happened at the earliest, by the new clock.
    future timestamptz  -- Later times count as being in the future.
);
