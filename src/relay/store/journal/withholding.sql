-- Idioms (docs/internals/sql.md): unmerged query.

-- name: canceled_events_among
-- parameters: receipts uuid[]
-- index: receipts_pkey
select w.id from unnest($1::uuid[]) as w (id)
cross join lateral (select r0.canceled_at from receipts r0 where r0.id = w.id offset 0) r
where r.canceled_at is not null;
