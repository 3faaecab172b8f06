-- Drop the triggers, functions, indexes and columns that only 0.12.0 needed.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release
-- functions: is_disabled_by_relay, is_turned_off, record_disabled_period, times_to_shift
select lock_alone(array['endpoints'::regclass, 'disabled_periods', 'email_recipients', 'old_days', 'rejections']);

select require_release('0.13.0', 'this migration');

drop trigger endpoints_older_cause on endpoints;
drop trigger endpoints_older_copied_cause on endpoints;
drop trigger disabled_periods_older_turning_off on disabled_periods;
drop trigger disabled_periods_older_dismissal on disabled_periods;
drop index endpoints_canceling;

alter table disabled_periods drop column is_confirmed, drop column searched_until, drop column searched_for,
    drop column count_at, drop column count_wait_seconds;
alter table email_recipients drop column reported, drop column reported_dead_letters;
alter table old_days drop column pruned_at, drop column swept_at;
alter table rejections drop column duplicate_of;

-- An older release's database may never have had some of these.
drop function if exists apply_older_dismissal();
drop function if exists derive_stop_cause();
drop function if exists derive_turning_off();
drop function if exists disabling_cause(text);
drop function if exists discard_failed_test(uuid);
drop function if exists periods_to_recover(uuid, timestamptz);
drop function if exists skipped_events(uuid);
drop function if exists skips_to_recover(uuid, timestamptz, text, boolean);
drop function if exists stop_cause_of_older_release(endpoint_status, text);
drop function if exists uncancel_events(uuid[]);
delete from schema_functions
where name in ('apply_older_dismissal', 'derive_stop_cause', 'derive_turning_off', 'disabling_cause', 'discard_failed_test',
               'periods_to_recover', 'skipped_events', 'skips_to_recover', 'stop_cause_of_older_release', 'uncancel_events');
