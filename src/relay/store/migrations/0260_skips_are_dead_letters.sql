-- An event that skips an endpoint is a dead letter. Queue the conversion of the events that were skipped until now.
-- Gateways must reload their rules in the transaction that installs `active_patterns`.
-- functions: is_disabled_by_relay, is_turned_off, active_patterns, bump_rules, record_disabled_period
-- functions: skips, is_missing, is_skipped, closing_outcome, session_schema, apply_older_dismissal

select lock_alone(array['endpoints'::regclass, 'disabled_periods'::regclass]);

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

select bump_rules(p.endpoint_id) from disabled_periods p where p.enabled_at is null and p.skips;

update skipped_subscriptions k set until_version = (select v.rules from versions v) where k.until_version is null;
update disabled_periods p set missing_versions = p.missing_versions * int8range(null, (select v.rules from versions v))
where p.enabled_at is null and p.skips;

create trigger disabled_periods_older_dismissal before update of missing_versions on disabled_periods
    for each row execute function apply_older_dismissal();

-- `missing_versions` leaves out the dismissed events, and `rules_versions` ends when a user confirmed the disabling.
-- The events that a user's disabling skipped are converted only for a running recovery that was asked to send them.
insert into skip_conversions (tenant, endpoint_id, versions, since, until)
select e.tenant, e.id, wanted.versions, p.disabled_at, coalesce(p.enabled_at, clock_timestamp())
from disabled_periods p
join endpoints e on e.id = p.endpoint_id
cross join lateral (
    select case when e.status = 'active' and e.id in (
                    select c.endpoint_id from recoveries c
                    where c.status = 'running' and c.kind = 'missing' and not c.dry_run)
                then p.missing_versions
                when p.cause <> 'manual' then p.missing_versions * p.rules_versions end as versions
) wanted
where p.skips and not isempty(wanted.versions) and e.removed_at is null;
