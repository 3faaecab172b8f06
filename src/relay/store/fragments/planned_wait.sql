-- A delivery's `scheduled_for`, and whether that is still ahead. Like history_omitted, this is not in shown_deliveries.
(select (d0.scheduled_for, d0.status = 'pending' and d0.scheduled_for > now()) from deliveries d0 where d0.id = d.id)
    as planned_wait,
