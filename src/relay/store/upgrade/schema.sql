-- Jobs that give a dead letter to each event that was skipped before 0.13.0. An upgrade can skip a release, so these
-- must finish before `skipped_subscriptions` and `disabled_periods.missing_versions` are dropped.
create table skip_conversions (
    id bigint generated always as identity primary key,
    tenant text not null,
    endpoint_id uuid not null,
    versions int8range not null,  -- The versions of the rules that routed those events.
    since timestamptz not null,  -- Relay had the endpoint disabled from `since` to `until`.
    until timestamptz not null,
    reached uuid not null default '00000000-0000-0000-0000-000000000000',  -- The last receipt that it has examined.
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text
);
create index skip_conversions_of_endpoint on skip_conversions (endpoint_id);
create index skip_conversions_of_tenant on skip_conversions (tenant, next_step_at);
