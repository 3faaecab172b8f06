-- Find the receipts for an event list that is filtered by type, source or state, in one tenant or in many.
-- Each filter has an index, with one range of entries per key. A key stands for a type, a source or a tenant.
--
-- A candidate_* statement merges the ranges of some keys, and returns a row like those in all_tenants.sql. `keys` holds
-- the keys that had entries.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, range match, late bound, index match, index order, skip scan, hashed key.

-- name: tenants_in_scope
-- parameters: organization, limit
-- index: tenants_of_parent
-- Return the organization and its customers, or every tenant if it is null.
select array(
    select $1::text where $1 is not null
    union all
    select t.id from tenants t where t.parent <> '' and t.parent = $1 and t.removed_at is null
    union all
    select t.id from tenants t where $1 is null and t.removed_at is null
    limit $2);

-- name: keys_of_type
-- parameters: tenants text[], type
-- index:
-- Return the index key of this event type for each of the tenants.
select array(select distinct type_key(t.id, $2) from unnest($1::text[]) as t (id));

-- name: keys_of_type_pattern
-- parameters: tenants text[], like_pattern, max_keys
-- index: receipts_type
-- Return the index keys of the tenants' event types that match a pattern.
-- Skip from key to key through the whole index. Return null if it has too many keys. Two tenants can share a hash, so
-- the row under a key does not tell whose events it has.
with recursive kind as (
    (select type_key(r.tenant, r.type) as key, r.tenant, r.type, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) limit 1)
    union all
    select n.key, n.tenant, n.type, k.steps + 1 from kind k
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) > k.key order by type_key(r.tenant, r.type) limit 1
    ) n
    where k.steps <= $max_keys::integer
)
select array(select k.key from kind k
             where k.type like $like_pattern
               and (hashtext(k.tenant) in (select hashtext(unnest($tenants::text[])))) is true)
where (select count(*) from kind) <= $max_keys;

-- name: candidate_receipts_of_types
-- parameters: before_id, from_id, window, keys, share
-- index: receipts_type
-- Return the newest receipts of the event types with these keys.
-- See walk_receipts_of_type.
with entries as materialized (
    select k.key, r.id, r.n from unnest($keys::bigint[]) as k (key)
    cross join unnest(array(
        select r0.id from receipts r0
        where type_key(r0.tenant, r0.type) = k.key
          and time_slot(r0.id) between time_slot($from_id) and time_slot($before_id)
          and uuid_cmp(r0.id, $before_id) < 0 and uuid_cmp(r0.id, $from_id) >= 0
        order by time_slot(r0.id) desc, r0.id desc limit $share::bigint
    )) with ordinality as r (id, n)
)
-- include: merge_entries
select f.id as floor, array(select e.key from entries e where e.n = 1) as keys,
       array(select s.id from seen s where s.id >= coalesce(f.id, $from_id) order by s.id desc) as found
from floor f;

-- name: candidate_receipts_of_sources
-- parameters: before_id, from_id, window, keys, share, tenant, organization
-- index: journal_source, tenants_pkey
-- Return the newest receipts of the events from these sources. The keys are source names.
with entries as materialized (
    select wanted.key, newest.id, newest.tenant,
           row_number() over (partition by wanted.key order by newest.id desc) as n
    from unnest($keys::text[]) as wanted (key)
    cross join lateral (
        select j.receipt_id as id, j.tenant from journal j
        where source_key(j.source, j.receipt_id) between source_key(wanted.key, $from_id)
                                                     and source_key(wanted.key, $before_id)
          and uuid_cmp(j.receipt_id, $before_id) < 0
          and uuid_cmp(j.receipt_id, $from_id) >= 0
        order by source_key(j.source, j.receipt_id) desc, j.receipt_id desc
        limit $share::bigint
    ) newest
)
-- include: merge_entries
select
    -- A cursor must not reveal another tenant's event. So stop at the last visible receipt, or make no progress.
    case when f.id is not null then coalesce(visible.found[cardinality(visible.found)], $before_id) end as floor,
    visible.found,
    array(select e.key from entries e where e.n = 1) as keys
from floor f
cross join lateral (
    select array(
        select distinct e.id from entries e
        where e.id >= coalesce(f.id, $from_id)
          -- Other tenants can have a source of the same name.
          and e.tenant = coalesce($tenant::text, e.tenant)
          and ($organization::text is null
               or (select $organization in (t.id, t.parent) from tenants t where t.id = e.tenant))
        order by e.id desc
    ) as found
    offset 0
) visible;

-- name: candidate_open_receipts
-- parameters: before_id, from_id, window, keys, share, last_delivery, only_failed
-- index: deliveries_owed, deliveries_failed, deliveries_leased, receipts_unrouted_page or receipts_unrouted, receipts_pkey
-- Return the newest receipts that are still open or, with `only_failed`, that have a failure. The keys are tenants.
with unfinished as (
    select tenant.key, newest.id, newest.n
    from unnest($keys::text[]) as tenant (key)
    cross join unnest(case when $only_failed::boolean then array(
        select d.id from deliveries d
        where (d.tenant, d.id) <= (tenant.key, $last_delivery::uuid)
          and d.tenant >= tenant.key
          -- A dead letter, or an undelivered delivery with an error. This is the condition of deliveries_failed.
          and case when d.status = 'dead' then d.discarded_at is null
                   else d.last_error is not null and d.status <> 'delivered' end
        order by d.tenant desc, d.id desc
        limit $share::bigint
    ) else array(
        select d.id from deliveries d
        where (d.tenant, d.id) <= (tenant.key, $last_delivery)
          and d.tenant >= tenant.key
          and d.status in ('pending', 'in_flight', 'dead')
          and d.discarded_at is null
          -- The index deliveries_owed omits leased deliveries.
          and d.lease_token is null
        order by d.tenant desc, d.id desc
        limit $share
    ) end) with ordinality as newest (id, n)
    where newest.id >= $from_id::uuid
), unrouted as (
    select tenant.key, newest.id, newest.n
    from unnest($keys::text[]) as tenant (key)
    cross join unnest(array(
        select r.id from receipts r
        where (r.tenant, r.id) < (tenant.key, $before_id::uuid)
          and r.tenant >= tenant.key
          and r.unrouted_at is not null
        order by r.tenant desc, r.id desc
        limit $share
    )) with ordinality as newest (id, n)
    where newest.id >= $from_id
), leased as (
    -- All of these are read, so they do not count toward a tenant's share.
    select d.tenant as key, d.id, 0 as n from leased_between($from_id, $last_delivery) d
    where not $only_failed
      and (d.tenant in (select unnest($keys))) is true
), entries as materialized (
    -- A receipt and all of its deliveries have the same first_delivery_id, which stands for the receipt from here on.
    select e.key, first_delivery_id(e.id) as id, e.n
    from (select * from unfinished union all select * from unrouted union all select * from leased) e
)
-- include: merge_entries
select f.id as floor,
       array(select distinct e.key from entries e where e.n <= 1) as keys,
       array(
           select distinct r.id from seen s
           cross join lateral (
               select r0.id from receipts r0 where r0.id between s.id and last_delivery_id(s.id) offset 0
           ) r
           where r.id < $before_id
             and s.id >= coalesce(f.id, $from_id)
           order by r.id desc
       ) as found
from floor f;
