-- Recoveries, which send endpoints everything that they missed during an outage.

-- A recovery is a background job. It searches its tenants for endpoints that need it, and creates a task for each.
create table recoveries (
    id uuid primary key,
    tenant text not null,
    scope text not null check (scope in ('tenant', 'organization', 'installation')),
    endpoint_id uuid,  -- Set if it covers only one endpoint.
    since timestamptz not null,
    dry_run boolean not null,
    actor text not null,  -- With `actor_tenant` and `user_name`, the author of the job's audit entries.
    actor_tenant text not null,
    status text not null default 'running' check (status in ('running', 'done', 'canceled')),
    search_after text default '',  -- The last tenant that it searched, or null once the search is complete.
    counts jsonb not null default '{}',
    created_at timestamptz not null default now(),
    finished_at timestamptz,
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text,
    user_name text,
    is_restricted boolean not null default false,  -- Whether it uses its customer's quotas. See auth/quotas.py.
    missing_since timestamptz,  -- From then on, it also sends the matching events that have no delivery.
    kind text not null default 'period',  -- See relay.domain.delivery.recovery.RecoveryKind.
    oldest_event_at timestamptz,  -- The arrival of the oldest event that it has queued.
    turned_off_since timestamptz  -- From then on, it also sends the events that passed while its endpoint was turned off.
);
create index recoveries_of_tenant on recoveries (tenant, created_at);
create index recoveries_running on recoveries (next_step_at) where status = 'running';

-- One endpoint's part of a recovery. It lists its events in `replay_events`. Both are deleted when it ends.
create table recovery_tasks (
    id uuid primary key default gen_random_uuid(),
    recovery_id uuid not null references recoveries on delete cascade,
    tenant text not null,
    endpoint_id uuid not null,
    phase text not null default 'start' check (phase in ('start', 'list', 'send', 'clean_up')),
    started_at timestamptz,
    listed uuid not null default '00000000-0000-0000-0000-000000000000',  -- The last receipt considered for the list.
    holds_order boolean not null default false,  -- While true, the endpoint's parked deliveries stay parked.
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text,
    -- Whether a step ignored `turned_off_since`. Nothing sets it any more, but 0.14.0 reads it. Remove in 0.16.0.
    has_older_steps boolean not null default false
);
create index recovery_tasks_of_recovery on recovery_tasks (recovery_id, failures);
create index recovery_tasks_of_tenant on recovery_tasks (tenant, next_step_at);
create index recovery_tasks_holding on recovery_tasks (endpoint_id) where holds_order;
