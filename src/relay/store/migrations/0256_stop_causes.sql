-- Store why an endpoint is paused or disabled, and when it was turned off.
-- functions: disabling_cause, stop_cause_of_older_release, derive_stop_cause, derive_turning_off

select lock_alone(array['endpoints'::regclass, 'disabled_periods'::regclass]);

alter table endpoints add column status_cause text;
alter table disabled_periods add column turned_off_at timestamptz;

drop trigger endpoints_disabled_periods on endpoints;
create constraint trigger endpoints_disabled_periods after update of status, status_cause, when_disabled on endpoints
    initially deferred for each row
    when (old.status = 'disabled' or new.status = 'disabled') execute function record_disabled_period();

create trigger endpoints_older_cause before update of status, status_reason on endpoints for each row
    when ((old.status, old.status_reason) is distinct from (new.status, new.status_reason))
    execute function derive_stop_cause();
create trigger endpoints_older_copied_cause before insert on endpoints for each row
    when (new.status <> 'active') execute function derive_stop_cause();
create trigger disabled_periods_older_turning_off before insert or update of is_confirmed, skips on disabled_periods
    for each row when (new.enabled_at is null and new.turned_off_at is null and (new.cause = 'manual' or new.is_confirmed))
    execute function derive_turning_off();
