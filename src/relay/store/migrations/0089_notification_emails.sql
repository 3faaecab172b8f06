select lock_alone(array['tenants'::regclass]);

alter table tenants add column notification_emails text[] not null default '{}', add column notify_after_seconds integer;

-- The addresses that were recently emailed, or that await an endpoint's recovery.
create table email_recipients (
    tenant text not null,
    address text not null,
    -- The endpoints that were reported to this address and have not recovered: see relay.domain.email.notices.
    reported jsonb not null default '{}',
    lease_token uuid not null,
    -- No email is sent before this time, because of a lease, a failure or the rate limit.
    due_at timestamptz not null,
    -- When the rate limit allows a full burst again.
    refilled_at timestamptz not null default now(),
    failures integer not null default 0,
    last_error text,
    primary key (tenant, address)
);

-- When an organization's emails were last held because of a widespread failure.
create table email_holds (
    tenant text primary key,
    held_at timestamptz not null
);
