-- Erasure of payloads, and the deletion of customers.
select lock_alone(array['journal'::regclass, 'pruned_ranges'::regclass, 'tenants'::regclass]);

-- An erased event keeps its journal position, but has an empty payload and no forwarded headers. Erasing locks the
-- event's deliveries and receipt. Before queueing an old event, take those locks and then check this column.
alter table journal add column erased_at timestamptz;

alter type dead_reason add value 'erased';

-- The key of subject hashes. It is independent of RELAY_SECRET_KEYS, so rotating or losing those keys never prevents
-- an erasure.
create table subject_key (
    singleton boolean primary key default true check (singleton),
    key bytea not null
);
insert into subject_key (key) values (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid()));

-- The events that have a subject and are not erased. `number` separates the events that were accepted before an
-- erasure from later ones, without comparing clocks.
create table event_subjects (
    receipt_id uuid primary key,
    number bigint generated always as identity,
    tenant text not null,
    subject_hash bytea not null
);
create index event_subjects_of_subject on event_subjects (subject_hash, number);

-- An erasure covers its subject's events up to `last_number`. It forgets the subject when it finishes.
create table erasures (
    id uuid primary key,
    tenant text not null,
    subject_hash bytea,
    last_number bigint not null,
    total bigint not null,
    erased bigint not null default 0,
    created_at timestamptz not null default now(),
    stepped_at timestamptz not null default now(),
    finished_at timestamptz,
    check ((subject_hash is null) = (finished_at is not null))
);
create index erasures_running on erasures (stepped_at) where finished_at is null;
create index erasures_of_tenant on erasures (tenant);

-- Deleted customers whose data is still being removed.
create table customer_deletions (
    tenant text primary key references tenants,
    due_at timestamptz not null default now()
);
create index customer_deletions_due on customer_deletions (due_at);

-- Deleting a customer also leaves gaps in the journal. Unlike retention, it never leaves a receipt without its event.
alter table pruned_ranges add column by_retention boolean not null default true;
create index pruned_ranges_by_retention on pruned_ranges (day) where by_retention;
