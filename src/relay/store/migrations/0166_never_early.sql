-- Pass an event's delivery time to the append, and keep every other writer from making a delivery due before its time.
--
-- functions: is_source_test, is_test_event, keep_planned_wait, plan_wait, wait_ends_at

select lock_alone(array['deliveries'::regclass]);

alter type event_options add attribute deliver_at timestamptz;

-- Routing, replays and recoveries set `redriven_at`. The append does not.
create trigger wait_is_planned before insert on deliveries
for each row when (new.redriven_at is not null) execute function plan_wait();

create trigger wait_is_kept after update of due_at on deliveries
for each row when (new.due_at < new.scheduled_for and new.scheduled_for > now()) execute function keep_planned_wait();
