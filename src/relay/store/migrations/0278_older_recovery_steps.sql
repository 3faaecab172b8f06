-- Record when 0.13.0 takes a step of a recovery, because it leaves out the events that passed a turned-off endpoint.
-- functions: note_older_recovery_step, session_schema
select lock_alone(array['recovery_tasks'::regclass]);

create trigger recovery_tasks_older_step before update on recovery_tasks
    for each row execute function note_older_recovery_step();
