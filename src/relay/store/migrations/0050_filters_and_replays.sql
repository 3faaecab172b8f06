-- Payload filters, the receipt outcome for events that no endpoint wants, and replays. No table is rewritten.
alter type receipt_outcome add value 'no_subscribers';

select lock_alone(array['endpoints'::regclass, 'deliveries'::regclass]);

alter table endpoints add column filter jsonb;

-- True if a replay has queued the delivery. Null takes no space, so other deliveries write no more WAL than before.
alter table deliveries add column is_replayed boolean;

create table replays (
    id uuid primary key,
    tenant text not null,
    endpoint_id uuid not null references endpoints on delete cascade,
    mode text not null check (mode in ('missing', 'failed', 'all')),
    types text[],
    since timestamptz not null,
    until timestamptz not null,
    dry_run boolean not null,
    status text not null default 'running' check (status in ('running', 'done', 'canceled')),
    -- The first and last receipt in the period (null if it has none), and the last one that was examined.
    first_receipt uuid,
    last_receipt uuid,
    reached uuid,
    examined bigint not null default 0,
    count bigint not null default 0,
    -- When a dispatcher should take the next step.
    due_at timestamptz not null default now(),
    created_at timestamptz not null default now(),
    finished_at timestamptz,
    check ((status = 'running') = (finished_at is null))
);

create index replays_of_endpoint on replays (endpoint_id, id);
create index replays_running on replays (due_at) where status = 'running';
