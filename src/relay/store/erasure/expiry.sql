-- Erase payloads that are past their retention.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, range match, index match, ID range.

-- name: find_expired_payloads
-- parameters: limit integer
-- index:
-- Queue the payloads whose retention ends. Return whether there may be more to do.
select find_expired_payloads($1);

-- name: expire_payloads
-- parameters: after tenant, batch integer
-- index:
-- Give the next tenants their turn, and return the last of them. After the last tenant, start again with the first.
select coalesce(expire_payloads($1, $2), expire_payloads('', $2));

-- name: payload_expiry_lag
-- parameters:
-- index: payload_expiries_deadline
-- Return how long the sweep's oldest work has waited: a due payload, a changed setting or a new event.
select greatest(interval '0', now() - least(
    (select min(x.deadline) from payload_expiries x),
    (select min(s.stepped_at) from payload_scans s),
    (select min(j.committed_at) from payload_cursors c cross join lateral (
        select j0.committed_at from journal j0 where j0.partition = c.partition and j0.number >= c.next_number
        order by j0.number limit 1
    ) j)
));

-- name: count_expiring
-- parameters: tenant, seconds integer or null, honors_messages boolean, days double precision, limit
-- index: receipts_page, rejections_of_tenant
-- Count what a tenant's new retention would erase now, also in the customers that inherit it. With `honors_messages`,
-- add the payloads of its customers' Svix messages that are past their own retention.
-- An undelivered event keeps its payload, unless it was skipped. At most `limit` receipts are `examined`.
with members as materialized (
    select $tenant::text as id, now() - $seconds::integer * interval '1 second' as cutoff, false as honors_messages
    union all
    select t.id, case when t.payload_retention_seconds is null then now() - $seconds * interval '1 second' end,
           $honors_messages::boolean
    from tenants t where t.parent = $tenant and t.parent <> ''
),
old as materialized (
    select r.* from members m cross join lateral (
        select r0.id, r0.journal_day, r0.outcome, greatest(r0.void_at, r0.canceled_at) as withheld_at,
               greatest(m.cutoff, case when m.honors_messages
                                       then now() - r0.payload_retention_seconds * interval '1 second' end) as cutoff
        from receipts r0
        where (r0.tenant, r0.id) < (m.id, first_id_at(case when m.honors_messages then now() else m.cutoff end))
          and r0.tenant >= m.id
        order by r0.tenant desc, r0.id desc limit $limit
    ) r
    where m.honors_messages or m.cutoff is not null
    limit $limit
)
select (select count(*) from old) as examined,
       count(*) filter (where unfinished.holding = 0) as payloads,
       coalesce(sum(unfinished.skipped), 0)::bigint as skipped,
       (select count(*) from members m cross join lateral (
            select from rejections k
            where k.tenant = m.id and coalesce(k.repeated_at, k.received_at) <= m.cutoff
              and coalesce(k.repeated_at, k.received_at) > rejection_cutoff(m.id, $days)
            offset 0
        ) k) as kept
from old r
cross join lateral (
    select from journal j where j.day = r.journal_day and j.receipt_id = r.id and j.erased_at is null offset 0
) stored
cross join lateral (
    select count(*) filter (where is_skipped(d)) as skipped, count(*) filter (where not is_skipped(d)) as holding
    from deliveries d
    where r.outcome is null and d.id between first_delivery_id(r.id) and last_delivery_id(r.id)
      and (d.status::text in ('pending', 'in_flight', 'dead') and d.discarded_at is null) is true
) unfinished
-- A void or canceled event keeps its payload for a day. See payload_deadlines.
where (r.withheld_at > now() - interval '24 hours') is not true and r.id < first_id_at(r.cutoff);
