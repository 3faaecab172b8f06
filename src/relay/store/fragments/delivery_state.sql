-- A delivery's state, `scheduled_for` and place in the queue. Like history_omitted, these are not in shown_deliveries.
(select (delivery_state(d0), d0.scheduled_for, d0.status = 'pending' and is_behind_backlog(d0.endpoint_id, d0.due_at))
 from deliveries d0 where d0.id = d.id) as state_and_schedule,
