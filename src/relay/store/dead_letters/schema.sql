-- Jobs that act on dead letters.
--
-- The dead-letter queue has no table. It consists of the `dead` deliveries that are not discarded, and the receipts
-- that have an `unrouted_at`.

-- The console's bulk resends and discards, and large dismissals, which run in the background. A tenant keeps its latest 100.
create table dead_letter_jobs (
    id uuid primary key,
    tenant text not null,
    is_discard boolean not null,
    filters jsonb not null,
    actor text not null,  -- With `actor_tenant` and `user_name`, the author of the job's audit entries.
    actor_tenant text not null,
    status text not null default 'running' check (status in ('running', 'done', 'canceled')),
    cursor jsonb not null default 'null',  -- Its position in the dead-letter queue.
    count bigint not null default 0,  -- The dead letters that it has resent or discarded.
    total bigint,  -- The number that the user confirmed, or null if there were too many to count.
    created_at timestamptz not null default now(),
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text,
    user_name text,
    maybe_outdated bigint not null default 0,  -- Events skipped because a `latest_only` endpoint may have later ones.
    is_restricted boolean not null default false  -- Whether it uses its customer's quotas. See auth/quotas.py.
);
create index dead_letter_jobs_of_tenant on dead_letter_jobs (tenant, created_at);
create index dead_letter_jobs_running on dead_letter_jobs (next_step_at) where status = 'running';
