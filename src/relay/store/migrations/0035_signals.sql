-- What the three signals are read from, and what was normal of them: docs/decisions/0029-the-signals.md.

-- How long commits took, of all events: one row for each minute with any, to which each gateway worker adds. `counts` are
-- those of the buckets in domain/signals.py. A day is made of its minutes once it is over: of its stretches of five
-- minutes, each with the 99th percentile of its commits, nine tenths lay between `low` and `high`.
create table commit_minutes (
    minute timestamptz primary key,
    commits bigint not null,
    counts integer[] not null
) with (fillfactor = 50);
create table commit_days (
    day date primary key,
    commits bigint not null,
    low double precision not null,
    high double precision not null
);

-- How old the oldest open receipt was: the oldest seen in each stretch of five minutes, in seconds. The row of no tenant
-- tells in which stretches it was looked for; a tenant has a row of a day in which one was found.
create table open_receipt_days (
    tenant text not null,
    day date not null,
    oldest real[] not null,
    primary key (tenant, day)
) with (fillfactor = 50);

-- Dead letters by when they died. Whatever buries a delivery, and each append of an event that no endpoint wants, notes
-- so in its own transaction, with a row of its own, so that nobody waits for anybody; somebody adds the rows up soon, by
-- the minute. What became of a dead letter since does not matter here.
create table dead_letters_noted (
    at timestamptz not null default now(),
    tenant text not null,
    endpoint_id uuid,
    reason dead_reason not null
);
create index dead_letters_noted_tenant on dead_letters_noted (tenant, at);
create table dead_letter_minutes (
    tenant text not null,
    minute timestamptz not null,
    consumer text not null,
    reason dead_reason not null,
    letters bigint not null,
    primary key (tenant, minute, consumer, reason)
);
create index dead_letter_minutes_minute on dead_letter_minutes (minute);
create table dead_letter_days (
    tenant text not null,
    day date not null,
    consumer text not null,
    letters bigint not null,
    low bigint not null,
    high bigint not null,
    primary key (tenant, day, consumer)
);

-- Acks of a tenant, by when they were recorded, to ten seconds.
create table acks_counted (
    tenant text not null,
    at timestamptz not null,
    acks bigint not null,
    primary key (tenant, at)
) with (fillfactor = 50);
create index acks_counted_at on acks_counted (at);

create function note_dead_letter() returns trigger language plpgsql as $$ begin
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
create function note_unrouted() returns trigger language plpgsql as $$ begin
    insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    return null;
end $$;

-- Of events that came before this was there, nothing is known; what is dead died before.
select lock_alone(array['deliveries'::regclass, 'receipts'::regclass]);
create trigger a_dead_letter_is_noted after update of status on deliveries
    for each row when (new.status = 'dead' and old.status <> 'dead') execute function note_dead_letter();
create trigger an_unrouted_event_is_noted after insert on receipts
    for each row when (new.unrouted_at is not null) execute function note_unrouted();
