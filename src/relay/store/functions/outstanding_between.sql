-- Return the receipt ids in a range that have outstanding work.
--
-- That means a pending, in-flight or undiscarded dead delivery, or an unrouted event in the dead-letter queue. At most
-- `p_limit` deliveries and `p_limit` unrouted events are read per tenant, plus the leased deliveries.
-- Skip scans find the tenants that have any, so idle tenants cost nothing.
create or replace function outstanding_between(p_first uuid, p_last uuid, p_limit integer) returns table (id uuid)
language sql stable as $$
    with recursive backlogged (id) as (
        select ''::text
        union all
        select (select d0.tenant from deliveries d0
                where d0.tenant > t.id and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
                  and d0.lease_token is null
                order by d0.tenant, d0.id limit 1)
        from backlogged t where t.id is not null
    ), unrouted (id) as (
        select ''::text
        union all
        select (select r0.tenant from receipts r0 where r0.tenant > t.id and r0.unrouted_at is not null
                order by r0.tenant, r0.id limit 1)
        from unrouted t where t.id is not null
    )
    select d.receipt_id from backlogged t
    cross join lateral (
        select d0.receipt_id from deliveries d0
        where d0.tenant = t.id and d0.id between p_first and p_last
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null and d0.lease_token is null
        limit p_limit
    ) d
    union
    select d.receipt_id from leased_between(p_first, p_last) d
    union
    select u.id from unrouted t
    cross join lateral (
        select r0.id from receipts r0
        where r0.tenant = t.id and r0.id between p_first and p_last and r0.unrouted_at is not null
        limit p_limit
    ) u
$$;
