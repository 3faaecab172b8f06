-- When the delivery `d` was canceled, the receipt that replaced it, whether that still exists, and its stored event ID.
-- Idioms (docs/internals/sql.md): unmerged query.
(select (d0.canceled_at, d0.replaced_by, r0.id is not null, r0.event_id) from deliveries d0
 left join lateral (select r1.id, r1.event_id from receipts r1 where r1.id = d0.replaced_by offset 0) r0 on true
 where d0.id = d.id and d0.canceled_at is not null) as cancellation,
