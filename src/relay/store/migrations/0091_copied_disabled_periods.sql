-- A tenant move inserts endpoints that are already disabled.
--
-- functions: disabling_cause, record_disabled_period

select lock_alone(array['endpoints'::regclass]);

create constraint trigger endpoints_copied_disabled after insert on endpoints deferrable initially deferred
for each row when (new.status = 'disabled') execute function record_disabled_period();
