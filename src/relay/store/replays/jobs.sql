-- Replay jobs as users see them.
-- Idioms (docs/internals/sql.md): unmerged query, range match, late bound, index order, hidden filter.

-- name: lock_replayed_endpoint
-- parameters: tenant, endpoint
-- index: endpoints_pkey
-- Serialize the creation of an endpoint's replays.
select e.name from endpoints e where e.id = $2 and (e.tenant = $1 and e.removed_at is null) is true for no key update;

-- name: insert_replay
-- parameters: tenant, endpoint, id, mode, types, since, until, dry_run, as_listed, is_restricted, from_id, before_id
-- index: receipts_page
-- Create and return a replay. It covers the tenant's first to last receipt in the period, as stored now.
insert into replays (tenant, endpoint_id, id, mode, types, since, until, dry_run, as_listed, is_restricted,
                     first_receipt, last_receipt)
values ($tenant, $endpoint, $id, $mode, $types, $since, $until, $dry_run, $as_listed, $is_restricted,
        (select case when r.id < $before_id::uuid then r.id end from receipts r
         where (r.tenant, r.id) >= ($tenant, $from_id::uuid) and r.tenant <= $tenant
         order by r.tenant, r.id limit 1),
        (select case when r.id >= $from_id then r.id end from receipts r
         where (r.tenant, r.id) < ($tenant, $before_id) and r.tenant >= $tenant
         order by r.tenant desc, r.id desc limit 1))
returning *;

-- name: list_replays
-- parameters: tenant, endpoint, before_id, limit
-- index: replays_of_endpoint
-- Return a page of one endpoint's replays, newest first.
select p.* from replays p
where p.tenant = $tenant and (p.endpoint_id, p.id) < ($endpoint::uuid, $before_id::uuid) and p.endpoint_id >= $endpoint
order by p.endpoint_id desc, p.id desc limit $limit;

-- name: list_customer_replays_ascending
-- parameters: organization, lowest_id, highest_id, status, mode, limit
-- index: replays_pkey, tenants_pkey
-- List the replays of an organization's customers, except dry runs. A replay of only some types has the mode `all` here.
select p.* from replays p
cross join lateral (select t0.parent from tenants t0 where t0.id = p.tenant and t0.removed_at is null offset 0) t
where t.parent = $organization and p.id between $lowest_id and $highest_id and not p.dry_run
  and p.status = coalesce($status, p.status)
  and ($mode::text is null or $mode = case when p.types is null then p.mode else 'all' end)
order by p.id limit $limit;

-- name: list_customer_replays_descending
-- parameters: organization, lowest_id, highest_id, status, mode, limit
-- index: replays_pkey, tenants_pkey
-- Like list_customer_replays_ascending, newest first.
select p.* from replays p
cross join lateral (select t0.parent from tenants t0 where t0.id = p.tenant and t0.removed_at is null offset 0) t
where t.parent = $organization and p.id between $lowest_id and $highest_id and not p.dry_run
  and p.status = coalesce($status, p.status)
  and ($mode::text is null or $mode = case when p.types is null then p.mode else 'all' end)
order by p.id desc limit $limit;
