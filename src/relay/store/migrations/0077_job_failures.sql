select lock_alone(array['customer_deletions'::regclass, 'erasures'::regclass, 'replays'::regclass]);

-- The number of steps that have failed in a row, and the cause of the last failure.
alter table customer_deletions add column failures integer not null default 0, add column last_error text;
alter table replays add column failures integer not null default 0, add column last_error text;
alter table erasures add column failures integer not null default 0, add column last_error text,
    add column next_step_at timestamptz not null default now();
