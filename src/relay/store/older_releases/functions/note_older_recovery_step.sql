-- Trigger: record that 0.13.0 took a step of a recovery's task. Every step but the last updates the task.
--
-- That release ignores `turned_off_since`, so the task must not end the offer of those events. Remove in 0.15.0.
create or replace function note_older_recovery_step() returns trigger language plpgsql as $$ begin
    if session_schema() < release_schema('0.14.0') then
        new.has_older_steps := true;
    end if;
    return new;
end $$;
