-- Drop the triggers, functions and columns that only 0.13.0 needed.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release
select lock_alone(array['sources'::regclass, 'disabled_periods', 'recovery_tasks']);

select require_release('0.14.0', 'this migration');

drop trigger recovery_tasks_older_step on recovery_tasks;
drop trigger sources_older_activity on sources;

alter table disabled_periods drop column skipped, drop column skipped_by_relay, drop column oldest_skipped_at,
    drop column skipped_receipts;

drop function forget_unused_secret();
drop function note_older_recovery_step();
-- An older release's database may never have had these.
drop function if exists ack_deliveries(text[], uuid[], uuid[], text[]);
drop function if exists claimed_event(date, uuid);
delete from schema_functions
where name in ('ack_deliveries', 'claimed_event', 'forget_unused_secret', 'note_older_recovery_step');
