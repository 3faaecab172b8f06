-- A delivery's state and `scheduled_for`. Like history_omitted, these are not in shown_deliveries.
(select (delivery_state(d0), d0.scheduled_for) from deliveries d0 where d0.id = d.id) as state_and_schedule,
