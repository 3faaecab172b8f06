-- Ordered delivery. Ordered deliveries are parked, and advance_order_keys makes them due one at a time for each key.
-- Idioms (docs/internals/sql.md): unmerged query, index order, hidden filter.

-- name: release_ordered
-- parameters: batch integer, first tenant
-- index: endpoints_ordered, order_timers_due
-- Make the next delivery of each marked ordering key due. `is_used` says whether any endpoint is ordered.
-- The commit need not wait for the disk, because a lost release is repeated.
select r.released, r.endpoints, r.has_more, r.closed,
       (select extract(epoch from min(t.wake_at) - clock_timestamp())::float8 from order_timers t) as next_timer_seconds,
       (select true from endpoints e where e.ordering <> 'none' and e.removed_at is null order by e.id limit 1)
           is not null as is_used,
       r.resume_from, set_config('synchronous_commit', 'off', true) as commit_mode
from advance_order_keys($1, $2) r;

-- name: add_order_change
-- parameters: tenant, endpoint, keeps_retries boolean
-- index: endpoints_pkey
insert into order_changes (tenant, endpoint_id, keeps_retries)
select e.tenant, e.id, $keeps_retries::boolean from endpoints e where e.id = $endpoint and (e.tenant = $tenant) is true;

-- name: apply_order_change
-- parameters: endpoint, batch integer
-- index: order_changes_pkey, deliveries_to_unscheduled, deliveries_pkey
select apply_order_change($1, $2);

-- name: hold_latest_only
-- parameters: tenant or null for any, endpoints uuid[]
-- index: endpoints_pkey
-- Release no delivery of these `latest_only` endpoints until the transaction ends. A new event could otherwise overtake
-- an older one that the transaction has checked with is_outdated and is about to queue.
select pg_advisory_xact_lock_shared(series_lock(e.id))
from unnest($2::uuid[]) as w (id)
cross join lateral (select e0.id, e0.tenant, e0.latest_only from endpoints e0 where e0.id = w.id offset 0) e
where e.tenant = coalesce($1, e.tenant) and e.latest_only;

-- name: replace_outdated
-- parameters: tenant, deliveries uuid[]
-- index: deliveries_pkey
-- End the given deliveries as replaced if a later event of their series exists.
-- Requires hold_latest_only. Return the outcome of each receipt that this closes.
select c.outcome::text as outcome
from (select array_agg(d.id) as ids, array_agg(s.receipt_id) as successors
      from unnest($2::uuid[]) as w (id)
      cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
      cross join lateral successor_of(d.endpoint_id, d.series, d.journal_day, d.receipt_id, d.order_no) s
      where d.tenant = $1 and d.series is not null and s.id is not null) o,
     unnest(cancel_deliveries(o.ids, o.successors)) c;
