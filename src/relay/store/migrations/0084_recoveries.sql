-- A recovery searches its tenants for endpoints that need it, and creates a task for each.
create table recoveries (
    id uuid primary key,
    tenant text not null,
    scope text not null check (scope in ('tenant', 'organization', 'installation')),
    endpoint_id uuid,
    since timestamptz not null,
    dry_run boolean not null,
    actor text not null,
    actor_tenant text not null,
    status text not null default 'running' check (status in ('running', 'done', 'canceled')),
    -- The last tenant that was searched, or null once the search is complete.
    search_after text default '',
    counts jsonb not null default '{}',
    created_at timestamptz not null default now(),
    finished_at timestamptz,
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,
    last_error text
);

create index recoveries_of_tenant on recoveries (tenant, created_at);
create index recoveries_running on recoveries (next_step_at) where status = 'running';

-- A task keeps its list of events in replay_events, under its own id. Both are deleted when it ends.
create table recovery_tasks (
    id uuid primary key default gen_random_uuid(),
    recovery_id uuid not null references recoveries on delete cascade,
    tenant text not null,
    endpoint_id uuid not null,
    phase text not null default 'start' check (phase in ('start', 'list', 'send', 'clean_up')),
    started_at timestamptz,
    -- The last receipt that was considered for the list.
    listed uuid not null default '00000000-0000-0000-0000-000000000000',
    -- While this is true, release_ordered releases none of the endpoint's deliveries.
    holds_order boolean not null default false,
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,
    last_error text
);

create index recovery_tasks_of_recovery on recovery_tasks (recovery_id, failures);
create index recovery_tasks_of_tenant on recovery_tasks (tenant, next_step_at);
create index recovery_tasks_holding on recovery_tasks (endpoint_id) where holds_order;
