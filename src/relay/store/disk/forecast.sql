-- name: count_pending_for_disk
-- parameters: limit bigint
-- index: deliveries_pending or deliveries_to_pending
select count(*) from (
    select from deliveries d where d.status = 'pending' and d.endpoint_id is not null order by d.endpoint_id limit $1
) d;
