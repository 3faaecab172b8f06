select lock_alone(array['replays'::regclass]);

-- The events that a replay has yet to examine.
create table replay_events (
    tenant text not null,
    replay_id uuid not null,
    number bigint not null,
    receipt_id uuid not null,
    primary key (tenant, replay_id, number, receipt_id)
);

-- `listed` is the last receipt that was copied to replay_events, and is null again once those rows are gone.
-- `next_step_at` replaces `due_at`, which now schedules only the dispatchers of 0.2.0.
alter table replays
    add column listed uuid,
    add column total bigint,
    add column next_step_at timestamptz not null default now();
