-- An event that skips an endpoint is a dead letter. This must be the last migration: gateways must reload their rules
-- in the transaction that installs `active_patterns`.
-- functions: bump_rules

select lock_alone(array['endpoints'::regclass, 'disabled_periods'::regclass]);

drop trigger endpoints_skipped_subscriptions on endpoints;
drop trigger endpoints_copied_subscriptions on endpoints;
drop function record_skipped_subscription();
delete from schema_functions where name = 'record_skipped_subscription';

alter table disabled_periods add column converted_until uuid;
create index disabled_periods_converting on disabled_periods (endpoint_id) where converted_until is not null;

select bump_rules(p.endpoint_id) from disabled_periods p where p.enabled_at is null and p.skips;
update skipped_subscriptions k set until_version = (select v.rules from versions v) where k.until_version is null;
-- What an endpoint that is still turned off has skipped stays available by period.
update disabled_periods p
set converted_until = '00000000-0000-0000-0000-000000000000',
    missing_versions = case when p.enabled_at is not null then p.missing_versions when p.cause = 'manual' then 'empty'
                            else p.missing_versions * p.rules_versions * int8range(null, (select v.rules from versions v)) end
where p.skips and not isempty(p.missing_versions);
