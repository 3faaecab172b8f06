-- The periods in which endpoints were disabled. A trigger records them, so older processes do too.
--
-- functions: disabling_cause, record_disabled_period

select lock_alone(array['endpoints'::regclass]);

create table disabled_periods (
    endpoint_id uuid not null references endpoints on delete cascade,
    disabled_at timestamptz not null,
    -- Null while the endpoint is disabled.
    enabled_at timestamptz,
    -- A person disabled it (`manual`), or Relay did. `reason` is the endpoint's `state_reason`.
    cause text not null check (cause in ('manual', 'failing', 'gone')),
    reason text,
    -- Whether `when_disabled` was `skip` at any time in the period.
    skips boolean not null,
    -- Whether a person asked to pause or disable the endpoint when it was already disabled. That ends `rules_versions`.
    is_confirmed boolean not null default false,
    -- An event was routed in the period if this contains its receipt's `rules_version`. If the period skips, this is
    -- exact, unlike a comparison of the gateway's clock with the database's.
    rules_versions int8range not null,
    primary key (endpoint_id, disabled_at)
);

create unique index disabled_periods_open on disabled_periods (endpoint_id) where enabled_at is null;

create constraint trigger endpoints_disabled_periods after update of status, when_disabled on endpoints
deferrable initially deferred
for each row when (old.status = 'disabled' or new.status = 'disabled') execute function record_disabled_period();
