-- Three ways to remove content: erasure by subject, the deletion of a customer, and payload expiry.

-- The key of subject hashes, which is random for each installation. It is independent of RELAY_SECRET_KEYS, so rotating
-- or losing those never prevents an erasure.
create table subject_key (
    singleton boolean primary key default true check (singleton),
    key bytea not null
);
insert into subject_key (key) values (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid()));

-- The events that have a subject, such as a person's ID, and are not erased. Only the subject's keyed hash is stored.
create table event_subjects (
    receipt_id uuid primary key,
    number bigint generated always as identity,  -- Separates the events before an erasure from later ones.
    tenant text not null,
    subject_hash bytea not null
);
create index event_subjects_of_subject on event_subjects (subject_hash, number);

-- Jobs that erase a subject's events. They are never pruned, but forget the subject when they finish.
create table erasures (
    id uuid primary key,
    tenant text not null,
    subject_hash bytea,
    last_number bigint not null,  -- It covers the rows of `event_subjects` up to this number.
    total bigint not null,
    erased bigint not null default 0,
    created_at timestamptz not null default now(),
    stepped_at timestamptz not null default now(),  -- Erasures take turns by their last step.
    finished_at timestamptz,
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text,
    next_step_at timestamptz not null default now(),
    hashes bytea[],  -- The subject's hash in each tenant that has its events. Null means only `subject_hash`.
    hashes_done integer not null default 0,  -- How many of those tenants this pass has finished.
    covers text,  -- A tenant, `tenant/*` with its customers, or `*` for all. Null means only `tenant`.
    discarded bigint default 0,  -- The deliveries that it discarded. Null if it did not count them.
    wait_until timestamptz,  -- Until then, it keeps events that are still being delivered. Null if it waits for nothing.
    next_number bigint not null default 0,  -- Where its pass continues, within the next of those tenants.
    waiting bigint,  -- The events that this pass has kept. Null if no pass has kept one.
    check ((subject_hash is null) = (finished_at is not null))
);
create index erasures_running on erasures (stepped_at) where finished_at is null;
create index erasures_of_tenant on erasures (tenant);

-- Jobs that remove the data of deleted customers.
create table customer_deletions (
    tenant text primary key references tenants,
    due_at timestamptz not null default now(),  -- When to take the next step.
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text
);
create index customer_deletions_due on customer_deletions (due_at);

-- The payloads that have a retention period, and when to check each.
create table payload_expiries (
    receipt_id uuid primary key,
    tenant text not null,
    due_at timestamptz,  -- Null once that time has come.
    -- When the payload expires, or when it was queued if that is later. Unlike `due_at`, a retry does not change it.
    deadline timestamptz not null default now()
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000);
create index payload_expiries_waiting on payload_expiries (due_at) where due_at is not null;
create index payload_expiries_ready on payload_expiries (tenant, receipt_id) where due_at is null;
create index payload_expiries_deadline on payload_expiries (deadline);

-- Queue a payload that was held for its open receipt.
create trigger receipts_release_payload after update of outcome, void_at on receipts for each row
    when (new.is_payload_held and (new.outcome is not null or new.void_at is not null))
    execute function release_payload();

-- The first position in each journal partition that has not been checked for a payload to queue for expiry.
create table payload_cursors (
    partition smallint primary key,
    next_number bigint not null
) with (autovacuum_analyze_threshold = 5000);

-- The tenants whose retention changed, so that their stored events must be queued for expiry again.
create table payload_scans (
    tenant text primary key,
    reached_tenant text not null default '',  -- The tenant, or the customer of it, that the scan is reading.
    reached uuid,  -- The last receipt that it has read there.
    stepped_at timestamptz not null default now()
);
create index payload_scans_next on payload_scans (stepped_at);

-- Start such a scan.
create trigger tenants_retention_set after insert on tenants for each row
    when (new.payload_retention_seconds is not null or new.svix_payload_retention) execute function rescan_payloads();
create trigger tenants_retention_changed after update on tenants for each row
    when (new.payload_retention_seconds is distinct from old.payload_retention_seconds
          or new.svix_payload_retention and not old.svix_payload_retention)
    execute function rescan_payloads();
