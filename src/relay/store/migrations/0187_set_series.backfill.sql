-- Version 0.5.0 took dead letters out of their series, and let vendor sources share one.
-- The cursor is an endpoint's ID followed by a delivery's.
with reached as (
    select left(c.cursor, 36)::uuid as endpoint_id, right(c.cursor, 36)::uuid as id, c.zero
    from (select coalesce($1::text, z.zero::text) as cursor, z.zero
          from (values ('00000000-0000-0000-0000-000000000000'::uuid)) as z (zero)) c
), batch as materialized (
    select e.id as endpoint_id, d.id
    from (select e0.id, (select case when e0.id = r.endpoint_id then r.id else r.zero end from reached r) as after
          from endpoints e0
          where e0.id >= (select r.endpoint_id from reached r) and e0.latest_only and e0.removed_at is null
          order by e0.id offset 0) e
    cross join lateral (
        select n.id from unnest('{pending,in_flight,delivered,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(e.id, s.status) d0 where d0.id > e.after order by d0.endpoint_id, d0.id limit 1000
        ) n
        order by n.id limit 1000
    ) d
    order by e.id, d.id limit 1000
)
select max((b.endpoint_id::text || b.id::text) collate "C") as cursor, count(*) as rows,
       set_series(array(select d.id from deliveries d where d.id = any (array(select l.id from batch l))
                        order by d.id for no key update))
from batch b;
