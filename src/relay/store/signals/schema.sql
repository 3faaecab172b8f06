-- The history of the health signals.
--
-- The signals are commit latency, the age of the oldest open receipt, and the inflow of dead letters. Their minutes are
-- kept 3 days. Their days are kept 30, and give each signal its normal range, from `low` to `high`.

-- A histogram of commit latencies for each minute, to which every gateway adds.
create table commit_minutes (
    minute timestamptz primary key,
    commits bigint not null,
    counts integer[] not null  -- By the buckets in relay.domain.telemetry.signals.
) with (fillfactor = 50);

-- Each day's range of the 99th percentile, over its five-minute periods.
create table commit_days (
    day date primary key,
    commits bigint not null,
    low double precision not null,
    high double precision not null
);

-- The age of each tenant's oldest open receipt. The row with an empty tenant records which periods were sampled.
create table open_receipt_days (
    tenant text not null,
    day date not null,
    oldest real[] not null,  -- The maximum in seconds, for each of the day's 288 five-minute periods.
    primary key (tenant, day)
) with (fillfactor = 50);
create index open_receipt_days_day on open_receipt_days (day);

-- New dead letters, until they are added to `dead_letter_minutes`. Each gets its own row, so writers never wait.
create table dead_letters_noted (
    at timestamptz not null default now(),
    tenant text not null,
    endpoint_id uuid,  -- Null for an event that matched no endpoint.
    reason dead_reason not null,
    letters smallint not null default 1  -- -1 takes back an unrouted event that became void.
);
alter table dead_letters_noted replica identity full;
create index dead_letters_noted_tenant on dead_letters_noted (tenant, at);

-- Note each delivery that dies, or discard it if it is a test. Correct the count of a voided or revived event.
create trigger a_dead_letter_is_noted after update of status on deliveries for each row
    when (new.status = 'dead' and old.status <> 'dead') execute function count_dead_letter();
create trigger an_unrouted_event_is_noted_anew after update of void_at on receipts for each row
    when (old.void_at is distinct from new.void_at) execute function recount_unrouted_event();

-- New dead letters by minute, whatever happened to them later.
create table dead_letter_minutes (
    tenant text not null,
    minute timestamptz not null,
    consumer text not null,  -- The endpoint's name.
    reason dead_reason not null,
    letters bigint not null,
    primary key (tenant, minute, consumer, reason)
);
create index dead_letter_minutes_minute on dead_letter_minutes (minute);

-- New dead letters by day, and their range over the day's quarter-hours.
create table dead_letter_days (
    tenant text not null,
    day date not null,
    consumer text not null,
    letters bigint not null,
    low bigint not null,
    high bigint not null,
    primary key (tenant, day, consumer)
);
create index dead_letter_days_day on dead_letter_days (day);

-- Each tenant's acknowledgments in the last 10 minutes, by ten seconds. For a customer, only explicit ones count.
create table acks_counted (
    tenant text not null,
    at timestamptz not null,
    acks bigint not null,
    primary key (tenant, at)
) with (fillfactor = 50);
create index acks_counted_at on acks_counted (at);

-- The overview's totals for each organization with over 500 customers. See relay.store.signals.customer_totals.
create table customer_totals (
    organization text primary key,
    totals jsonb not null
);
