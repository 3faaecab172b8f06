-- The dead-letter queue: dead deliveries, and events that matched no rule.
--
-- The walk_* statements scan one window by (dead_at, id), newest first, like those in history/listing.sql. The pick_*
-- statements scan oldest first for bulk operations and can skip rows that cannot be re-driven. Lookups dominate their
-- cost, so they read each endpoint once, and read receipts only for a type filter and only until they have enough.

-- name: walk_dead_letters
-- parameters: tenant, before at, before id, since, window, wanted, exact type, type wildcard
-- index: deliveries_dead, receipts_unrouted or receipts_unrouted_page, receipts_pkey
with dead as (
    select d.dead_at as at, d.id, d.receipt_id from deliveries d
    where (d.tenant, d.dead_at, d.id) < ($1, $2::timestamptz, $3::uuid) and (d.tenant, d.dead_at) >= ($1, $4::timestamptz)
      and d.status = 'dead' and d.discarded_at is null
    order by d.tenant desc, d.dead_at desc, d.id desc limit $5
), unrouted as (
    select r.unrouted_at as at, r.id, r.type from receipts r
    where (r.tenant, r.unrouted_at, r.id) < ($1, $2::timestamptz, $3::uuid)
      and (r.tenant, r.unrouted_at) >= ($1, $4::timestamptz) and r.unrouted_at is not null
    order by r.tenant desc, r.unrouted_at desc, r.id desc limit $5
), seen as materialized (
    select d.at, d.id, r.type, true as delivery from dead d
    cross join lateral (select r0.type from receipts r0 where r0.id = d.receipt_id offset 0) r
    union all
    select u.at, u.id, u.type, false from unrouted u
    order by at desc, id desc limit $5
), found as materialized (
    select s.at, s.id, s.delivery from seen s
    where ($7::text is null or s.type = $7) and ($8::text is null or s.type like $8)
    order by s.at desc, s.id desc limit $6
)
select (select s.at from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at desc, f.id desc) as ats,
       array(select f.id from found f order by f.at desc, f.id desc) as ids,
       array(select f.delivery from found f order by f.at desc, f.id desc) as deliveries;

-- name: walk_dead_letters_of_reason
-- parameters: tenant, before at, before id, since, window, wanted, exact type, type wildcard, reason
-- index: deliveries_dead_reason, receipts_pkey
with seen as materialized (
    select d.dead_at as at, d.id, r.type
    from (
        select d0.dead_at, d0.id, d0.receipt_id from deliveries d0
        where (d0.tenant, d0.dead_reason, d0.dead_at, d0.id)
                  < ($1, $9::text::dead_reason, $2::timestamptz, $3::uuid)
          and (d0.tenant, d0.dead_reason, d0.dead_at) >= ($1, $9::text::dead_reason, $4::timestamptz)
          and d0.status = 'dead' and d0.discarded_at is null
        order by d0.tenant desc, d0.dead_reason desc, d0.dead_at desc, d0.id desc limit $5
    ) d
    cross join lateral (select r0.type from receipts r0 where r0.id = d.receipt_id offset 0) r
), found as materialized (
    select s.at, s.id from seen s
    where ($7::text is null or s.type = $7) and ($8::text is null or s.type like $8)
    order by s.at desc, s.id desc limit $6
)
select (select s.at from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at desc, f.id desc) as ats,
       array(select f.id from found f order by f.at desc, f.id desc) as ids,
       array(select true from found f) as deliveries;

-- name: walk_dead_letters_of_consumer
-- parameters: tenant, before at, before id, since, window, wanted, exact type, type wildcard, endpoints uuid[], reason
-- index: deliveries_dead_endpoint, receipts_pkey
with seen as materialized (
    select d.dead_at as at, d.id, d.dead_reason, r.type
    from unnest($9::uuid[]) as e (id)
    cross join lateral (
        select d0.dead_at, d0.id, d0.receipt_id, d0.dead_reason from deliveries d0
        where (d0.endpoint_id, d0.dead_at, d0.id) < (e.id, $2::timestamptz, $3::uuid)
          and (d0.endpoint_id, d0.dead_at) >= (e.id, $4::timestamptz)
          and d0.status = 'dead' and d0.discarded_at is null
        order by d0.endpoint_id desc, d0.dead_at desc, d0.id desc limit $5
    ) d
    cross join lateral (select r0.type, r0.tenant from receipts r0 where r0.id = d.receipt_id offset 0) r
    where r.tenant = $1
    order by d.dead_at desc, d.id desc limit $5
), found as materialized (
    select s.at, s.id from seen s
    where ($7::text is null or s.type = $7) and ($8::text is null or s.type like $8)
      and ($10::text is null or s.dead_reason = $10::text::dead_reason)
    order by s.at desc, s.id desc limit $6
)
select (select s.at from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at desc, f.id desc) as ats,
       array(select f.id from found f order by f.at desc, f.id desc) as ids,
       array(select true from found f) as deliveries;

-- name: walk_unrouted
-- parameters: tenant, before at, before id, since, window, wanted, exact type, type wildcard
-- index: receipts_unrouted or receipts_unrouted_page
with seen as materialized (
    select r.unrouted_at as at, r.id, r.type from receipts r
    where (r.tenant, r.unrouted_at, r.id) < ($1, $2::timestamptz, $3::uuid)
      and (r.tenant, r.unrouted_at) >= ($1, $4::timestamptz) and r.unrouted_at is not null
    order by r.tenant desc, r.unrouted_at desc, r.id desc limit $5
), found as materialized (
    select s.at, s.id from seen s
    where ($7::text is null or s.type = $7) and ($8::text is null or s.type like $8)
    order by s.at desc, s.id desc limit $6
)
select (select s.at from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at desc, f.id desc) as ats,
       array(select f.id from found f order by f.at desc, f.id desc) as ids,
       array(select false from found f) as deliveries;

-- name: walk_dead_letters_of_all
-- parameters: organization, before at, before id, since, window, wanted, exact type, type wildcard, consumer, reason,
--             receipt
-- index: deliveries_dead_of_all, receipts_unrouted_of_all, tenants_pkey, receipts_pkey
-- Like walk_dead_letters, for an organization and its customers, or for all tenants if the organization is null. Other
-- tenants' rows do not count toward the window, so that a cursor never points at one of them. `tenant <> ''`
-- selects the indexes across tenants.
with dead as (
    select d.dead_at as at, d.id, d.tenant, d.receipt_id, d.endpoint_id, d.dead_reason::text as reason from deliveries d
    cross join lateral (select t0.id, t0.parent, t0.removed_at from tenants t0 where t0.id = d.tenant offset 0) t
    where (d.dead_at, d.id) < ($2::timestamptz, $3::uuid) and d.dead_at >= $4::timestamptz
      and d.status = 'dead' and d.discarded_at is null and d.tenant <> ''
      and ($1::text is null or $1 in (t.id, t.parent)) and t.removed_at is null
    order by d.dead_at desc, d.id desc limit $5
), unrouted as (
    select r.unrouted_at as at, r.id, r.tenant, r.id, null::uuid, 'no_route' from receipts r
    cross join lateral (select t0.id, t0.parent, t0.removed_at from tenants t0 where t0.id = r.tenant offset 0) t
    where (r.unrouted_at, r.id) < ($2::timestamptz, $3::uuid) and r.unrouted_at >= $4::timestamptz and r.tenant <> ''
      and ($1::text is null or $1 in (t.id, t.parent)) and t.removed_at is null
    order by r.unrouted_at desc, r.id desc limit $5
), seen as materialized (
    select * from dead union all select * from unrouted order by at desc, id desc limit $5
), found as materialized (
    select s.at, s.id, s.tenant, s.endpoint_id is not null as delivery from seen s
    where ($10::text is null or s.reason = $10) and ($11::uuid is null or s.receipt_id = $11)
      and ($9::text is null or (select e.name from endpoints e where e.id = s.endpoint_id) = $9)
      and (($7::text is null and $8::text is null)
           or (select coalesce(r.type = $7, r.type like $8) from receipts r where r.id = s.receipt_id))
    order by s.at desc, s.id desc limit $6
)
select (select s.at from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at desc, s.id desc offset $5::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at desc, f.id desc) as ats,
       array(select f.id from found f order by f.at desc, f.id desc) as ids,
       array(select f.delivery from found f order by f.at desc, f.id desc) as deliveries,
       array(select distinct f.tenant from found f) as tenants;

-- name: show_dead_deliveries
-- parameters: tenants text[], deliveries uuid[]
-- index: deliveries_pkey, receipts_pkey, endpoints_pkey, delivery_attempts_pkey
-- Include the URL of the last attempt, if any. The time range only rules out partitions. It has margins because the
-- timestamp in an id comes from the gateway's clock, and an attempt's time partly from the dispatcher's.
select d.tenant, d.receipt_id, d.id as delivery_id, d.endpoint_id, e.name as consumer, r.type,
       event_id_of(r.id, r.event_id) as event_id,
       d.dead_reason::text as reason, d.last_error, d.attempts, a.display_url, d.dead_at,
       d.received_at is not null as was_received
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
cross join lateral (select * from receipts r0 where r0.id = d.receipt_id offset 0) r
cross join lateral (select * from endpoints e0 where e0.id = d.endpoint_id offset 0) e
left join lateral (
    select a0.display_url from all_attempts a0
    where a0.delivery_id = d.id and a0.display_url is not null and a0.at < d.dead_at + interval '1 hour'
      and a0.at >= to_timestamp(('x' || left(replace(d.id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
                   - interval '1 day'
    order by a0.at desc limit 1
) a on true
where d.tenant = any ($1::text[]);

-- name: show_unrouted
-- parameters: tenants text[], receipts uuid[]
-- index: receipts_pkey
select r.tenant, r.id as receipt_id, r.type, event_id_of(r.id, r.event_id) as event_id, r.unrouted_at as dead_at
from unnest($2::uuid[]) as w (id)
cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
where r.tenant = any ($1::text[]);

-- name: pick_dead_letters
-- parameters: tenant, after at, after id, window, wanted, exact type, type wildcard, skip removed endpoints boolean,
--             all types boolean, exact types text[], type wildcards text[]
-- index: deliveries_dead, receipts_unrouted or receipts_unrouted_page, receipts_pkey, endpoints_pkey
-- The last three parameters apply to events that matched no rule.
with dead as (
    select d.dead_at as at, d.id, d.receipt_id, d.endpoint_id from deliveries d
    where (d.tenant, d.dead_at, d.id) > ($1, $2::timestamptz, $3::uuid) and d.tenant <= $1
      and d.status = 'dead' and d.discarded_at is null
    order by d.tenant, d.dead_at, d.id limit $4
), unrouted as (
    select r.unrouted_at as at, r.id, r.type from receipts r
    where (r.tenant, r.unrouted_at, r.id) > ($1, $2::timestamptz, $3::uuid) and r.tenant <= $1
      and r.unrouted_at is not null
    order by r.tenant, r.unrouted_at, r.id limit $4
), seen as materialized (
    select d.at, d.id, d.receipt_id, d.endpoint_id, null::text as type from dead d
    union all
    select u.at, u.id, null, null, u.type from unrouted u
    order by at, id limit $4
), removed as materialized (
    select e.id from (select distinct s.endpoint_id from seen s) w
    cross join lateral (select e0.id, e0.removed_at from endpoints e0 where e0.id = w.endpoint_id offset 0) e
    where $8::boolean and e.removed_at is not null
), found as materialized (
    (select s.at, s.id, true as delivery from (select * from seen s0 order by s0.at, s0.id offset 0) s
    where s.receipt_id is not null and s.endpoint_id not in (select e.id from removed e)
      and (($6::text is null and $7::text is null)
           or (select coalesce(r.type = $6, r.type like $7) from receipts r where r.id = s.receipt_id))
    order by s.at, s.id limit $5)
    union all
    select u.at, u.id, false from seen u
    where u.receipt_id is null and ($6::text is null or u.type = $6) and ($7::text is null or u.type like $7)
      and ($9::boolean or u.type = any ($10::text[])
           or u.type like any ($11::text[]))
    order by at, id limit $5
)
select (select s.at from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at, f.id) as ats,
       array(select f.id from found f order by f.at, f.id) as ids,
       array(select f.delivery from found f order by f.at, f.id) as deliveries;

-- name: pick_dead_letters_of_reason
-- parameters: tenant, after at, after id, window, wanted, exact type, type wildcard, skip removed endpoints boolean, reason
-- index: deliveries_dead_reason or deliveries_dead, receipts_pkey, endpoints_pkey
with seen as materialized (
    select d.dead_at as at, d.id, d.receipt_id, d.endpoint_id from deliveries d
    where (d.tenant, d.dead_reason, d.dead_at, d.id) > ($1, $9::text::dead_reason, $2::timestamptz, $3::uuid)
      and (d.tenant, d.dead_reason) <= ($1, $9::text::dead_reason)
      and d.status = 'dead' and d.discarded_at is null
    order by d.tenant, d.dead_reason, d.dead_at, d.id limit $4
), removed as materialized (
    select e.id from (select distinct s.endpoint_id from seen s) w
    cross join lateral (select e0.id, e0.removed_at from endpoints e0 where e0.id = w.endpoint_id offset 0) e
    where $8::boolean and e.removed_at is not null
), found as materialized (
    select s.at, s.id from (select * from seen s0 order by s0.at, s0.id offset 0) s
    where s.endpoint_id not in (select e.id from removed e)
      and (($6::text is null and $7::text is null)
           or (select coalesce(r.type = $6, r.type like $7) from receipts r where r.id = s.receipt_id))
    order by s.at, s.id limit $5
)
select (select s.at from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at, f.id) as ats,
       array(select f.id from found f order by f.at, f.id) as ids,
       array(select true from found f) as deliveries;

-- name: pick_dead_letters_of_consumer
-- parameters: tenant, after at, after id, window, wanted, exact type, type wildcard, skip removed endpoints boolean, endpoints uuid[],
--             reason
-- index: deliveries_dead_endpoint or deliveries_to_dead, receipts_pkey
with seen as materialized (
    select d.at, d.id, d.receipt_id, d.endpoint_id, d.dead_reason
    from unnest($9::uuid[]) as w (id)
    cross join lateral (select e0.tenant, e0.removed_at from endpoints e0 where e0.id = w.id offset 0) e
    cross join lateral (
        select d0.dead_at as at, d0.id, d0.receipt_id, d0.endpoint_id, d0.dead_reason from deliveries d0
        where (d0.endpoint_id, d0.dead_at, d0.id) > (w.id, $2::timestamptz, $3::uuid) and d0.endpoint_id <= w.id
          and d0.status = 'dead' and d0.discarded_at is null
        order by d0.endpoint_id, d0.dead_at, d0.id limit $4
    ) d
    where e.tenant = $1 and (not $8::boolean or e.removed_at is null)
    order by d.at, d.id limit $4
), found as materialized (
    select s.at, s.id from (select * from seen s0 order by s0.at, s0.id offset 0) s
    where ($10::text is null or s.dead_reason = $10::text::dead_reason)
      and (($6::text is null and $7::text is null)
           or (select coalesce(r.type = $6, r.type like $7) from receipts r where r.id = s.receipt_id))
    order by s.at, s.id limit $5
)
select (select s.at from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at, f.id) as ats,
       array(select f.id from found f order by f.at, f.id) as ids,
       array(select true from found f) as deliveries;

-- name: pick_unrouted
-- parameters: tenant, after at, after id, window, wanted, exact type, type wildcard, all types boolean, exact types text[],
--             type wildcards text[]
-- index: receipts_unrouted or receipts_unrouted_page
with seen as materialized (
    select r.unrouted_at as at, r.id, r.type from receipts r
    where (r.tenant, r.unrouted_at, r.id) > ($1, $2::timestamptz, $3::uuid) and r.tenant <= $1
      and r.unrouted_at is not null
    order by r.tenant, r.unrouted_at, r.id limit $4
), found as materialized (
    select u.at, u.id from seen u
    where ($6::text is null or u.type = $6) and ($7::text is null or u.type like $7)
      and ($8::boolean or u.type = any ($9::text[])
           or u.type like any ($10::text[]))
    order by u.at, u.id limit $5
)
select (select s.at from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_at,
       (select s.id from seen s order by s.at, s.id offset $4::bigint - 1 limit 1) as floor_id,
       array(select f.at from found f order by f.at, f.id) as ats,
       array(select f.id from found f order by f.at, f.id) as ids,
       array(select false from found f) as deliveries;

-- name: find_dead_letters_of_receipt
-- parameters: tenant, receipt, first delivery id, last delivery id, exact type, type wildcard, endpoints uuid[], reason,
--             skip removed endpoints boolean, all types boolean, exact types text[], type wildcards text[]
-- index: receipts_pkey or receipts_page, deliveries_pkey
-- Return all matches, oldest first. The last four parameters are the same as in pick_dead_letters.
with of_receipt as materialized (
    select r.id, r.type, r.unrouted_at from receipts r
    where r.tenant = $1 and r.id = $2
      and ($5::text is null or r.type = $5) and ($6::text is null or r.type like $6)
), found as materialized (
    select d.dead_at as at, d.id, true as delivery
    from of_receipt r
    cross join lateral (
        select d0.* from deliveries d0
        where d0.id between $3 and $4 and d0.receipt_id = r.id offset 0
    ) d
    cross join lateral (select e0.removed_at from endpoints e0 where e0.id = d.endpoint_id offset 0) e
    where d.status = 'dead' and d.discarded_at is null
      and ($7::uuid[] is null or d.endpoint_id = any ($7))
      and ($8::text is null or d.dead_reason = $8::text::dead_reason)
      and (not $9::boolean or e.removed_at is null)
    union all
    select r.unrouted_at, r.id, false from of_receipt r
    where r.unrouted_at is not null and $7::uuid[] is null and ($8::text is null or $8 = 'no_route')
      and ($10::boolean or r.type = any ($11::text[])
           or r.type like any ($12::text[]))
)
select f.at, f.id, f.delivery from found f order by f.at, f.id;

-- name: group_dead_letters
-- parameters: tenant, after endpoint, after reason, groups, max counted, max counted per group
-- index: deliveries_dead_group, endpoints_pkey
-- See functions/group_dead_letters.sql.
select * from group_dead_letters($1, $2, $3::text::dead_reason, $4, $5, $6);

-- name: group_unrouted
-- parameters: tenant, max counted
-- index: receipts_unrouted
-- See functions/group_unrouted.sql.
select * from group_unrouted($1, $2);
