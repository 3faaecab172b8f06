-- Bulk re-drives and discards that run in the background.
create table dead_letter_jobs (
    id uuid primary key,
    tenant text not null,
    is_discard boolean not null,
    filters jsonb not null,
    actor text not null,
    actor_tenant text not null,
    status text not null default 'running' check (status in ('running', 'done', 'canceled')),
    -- The position in the dead-letter queue.
    cursor jsonb not null default 'null',
    count bigint not null default 0,
    -- The number that the user confirmed, or null if there were too many to count.
    total bigint,
    created_at timestamptz not null default now(),
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,
    last_error text
);

create index dead_letter_jobs_of_tenant on dead_letter_jobs (tenant, created_at);
create index dead_letter_jobs_running on dead_letter_jobs (next_step_at) where status = 'running';
