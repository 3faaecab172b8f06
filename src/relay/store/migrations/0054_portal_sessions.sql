-- Portal sessions, an organization's portal settings, and which parts of an endpoint a portal session set.
select lock_alone(array['tenants'::regclass, 'endpoints'::regclass]);

alter table tenants add column portal jsonb;

alter table endpoints
    -- True once a portal session has chosen a URL. RELAY_EGRESS_ALLOW_CIDRS then no longer applies.
    add column public_only boolean not null default false,
    -- The credentials that a portal session set: `url`, `tls`, `oauth2` and `header:<name>`.
    add column portal_fields text[] not null default '{}';

-- A session has two rows: its token, and its one-time code, which becomes a second token when it is redeemed.
create table portal_tokens (
    sha256 bytea primary key,
    is_code boolean not null,
    session_id uuid not null,
    tenant text not null references tenants,
    read_only boolean not null,
    expires_at timestamptz not null
);
create index portal_tokens_of_tenant on portal_tokens (tenant);
create index portal_tokens_expiry on portal_tokens (expires_at);

-- How many requests of each kind a customer's portal sessions have made in the minute that began at `since`.
create table portal_usage (
    tenant text not null references tenants,
    quota text not null,
    since timestamptz not null,
    used integer not null,
    primary key (tenant, quota)
);
