-- An event that skips an endpoint is a dead letter. The next migrations convert those that were skipped until now.
-- functions: is_disabled_by_relay, is_turned_off, active_patterns, record_disabled_period
-- functions: skips, is_missing, is_skipped, closing_outcome, session_schema, apply_older_dismissal
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release

select lock_alone(array['endpoints'::regclass, 'disabled_periods'::regclass]);

select require_release('0.12.0', 'this migration');

drop trigger endpoints_skipped_subscriptions on endpoints;
drop trigger endpoints_copied_subscriptions on endpoints;
drop function record_skipped_subscription();
delete from schema_functions where name = 'record_skipped_subscription';

alter table disabled_periods add column dismissed_until timestamptz;

create table skip_conversions (
    id bigint generated always as identity primary key,
    tenant text not null,
    endpoint_id uuid not null,
    versions int8range not null,
    since timestamptz not null,
    until timestamptz not null,
    reached uuid not null default '00000000-0000-0000-0000-000000000000',
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,
    last_error text
);
create index skip_conversions_of_endpoint on skip_conversions (endpoint_id);
create index skip_conversions_of_tenant on skip_conversions (tenant, next_step_at);

create statistics skip_conversions_fence on (passes_upgrade_fence()) from skip_conversions;
alter statistics skip_conversions_fence set statistics 0;

create trigger disabled_periods_older_dismissal before update of missing_versions on disabled_periods
    for each row execute function apply_older_dismissal();
