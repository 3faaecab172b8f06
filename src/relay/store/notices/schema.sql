-- The state of notices, which tell people about problems. Despite the tables' names, they also go to endpoints.

-- What each recipient has been told. A row is kept until a week after its last problem ends.
create table email_recipients (
    tenant text not null,
    address text not null,  -- An email address, or the ID of an endpoint that subscribes to notices.
    lease_token uuid not null,
    due_at timestamptz not null,  -- No notice is sent before then, because of a lease, a failure or the rate limit.
    refilled_at timestamptz not null default now(),  -- When the rate limit allows a full burst again.
    failures integer not null default 0,  -- The consecutive notices that could not be sent.
    last_error text,
    -- A failure of many customers' endpoints, whose end has yet to be reported to their organization.
    widespread_since timestamptz,
    widespread_until timestamptz,
    widespread_peak jsonb,
    is_widespread_reported boolean not null default false,
    -- The reported problems, as a relay.domain.notices.changes.Memory.
    memory jsonb not null default '{}',
    is_test_due boolean not null default false,
    last_sent_at timestamptz,
    last_receipt_id uuid,  -- The event of an endpoint's last notice.
    primary key (tenant, address)
);

-- When each organization last had a widespread failure. That holds the notices about its customers' single endpoints.
create table email_holds (
    tenant text primary key,
    held_at timestamptz not null
);

-- The last search for event types that lack an organization's default channels. It is too slow for every overview.
create table channel_checks (
    tenant text primary key,
    checked_at timestamptz not null,
    channels jsonb not null,  -- The default channels at that time.
    missed_types jsonb not null default '[]'  -- An array of relay.domain.notices.rejections.MissedType.
);
