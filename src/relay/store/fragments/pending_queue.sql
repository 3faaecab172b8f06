-- Find the endpoints that have pending deliveries, with a skip scan that reads one index entry for each.
with recursive pending_queue as (
    (select d.endpoint_id from deliveries d where d.status = 'pending' order by d.endpoint_id, d.due_at limit 1)
    union all
    select n.endpoint_id
    from pending_queue q cross join lateral (
        select d.endpoint_id from deliveries d
        where d.status = 'pending' and d.endpoint_id > q.endpoint_id
        order by d.endpoint_id, d.due_at limit 1
    ) n
)
