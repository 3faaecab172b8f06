-- Cancel whole events, or undo that. Only receipts_in_reach checks the tenant; the others take its ids.
-- Idioms (docs/internals/sql.md): unmerged query, run once, hidden filter.

-- name: receipts_in_reach
-- parameters: receipts uuid[], tenant text or null for all, with_customers boolean
-- index: receipts_pkey, tenants_pkey
select r.id, r.tenant, r.canceled_at is not null as is_canceled from unnest($receipts::uuid[]) as w (id)
cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
where r.void_at is null
  and ($tenant::text is null
       or r.tenant = $tenant
       or $with_customers::boolean and (select t.parent from tenants t where t.id = r.tenant) = $tenant)
order by r.tenant, r.id;

-- name: lock_chosen_events
-- parameters: receipts uuid[]
-- index:
select lock_events($1);

-- name: cancel_events
-- parameters: receipts uuid[]
-- index:
select cancel_events($1);

-- name: uncancel_events
-- parameters: receipts uuid[]
-- index: deliveries_pkey
select d.id, d.tenant, d.endpoint_id from deliveries d where d.id = any ((select uncancel_events($1))::uuid[]);

-- name: current_deliveries
-- parameters: tenant, deliveries uuid[]
-- index: deliveries_pkey
-- Omit the deliveries that could overwrite a later event at a `latest_only` endpoint. Requires hold_latest_only.
select d.id, d.endpoint_id from deliveries d
where d.id = any ($2::uuid[]) and d.tenant is not distinct from $1
  and not is_outdated(d.endpoint_id, d.journal_day, d.receipt_id)
  and not precedes_forgotten(d.endpoint_id, d.journal_day, d.receipt_id, false);

-- name: lock_states_of_endpoints
-- parameters: endpoints uuid[]
-- index: endpoint_state_pkey
select from endpoint_state s where s.endpoint_id = any ($1::uuid[]) order by s.endpoint_id for no key update;

-- name: arrivals
-- parameters: receipts uuid[]
-- index: deliveries_pkey, endpoints_pkey, receipts_pkey
select d.tenant, d.receipt_id, d.endpoint_id, arrival_of(d) as arrived,
       (select e.name from endpoints e where e.id = d.endpoint_id) as consumer,
       (select event_id_of(r.id, r.event_id) from receipts r where r.id = d.receipt_id) as event_id
from deliveries d where d.id = any ((select deliveries_of($1::uuid[]))::uuid[]) order by d.id;
