-- Ordered delivery. Ordered deliveries are parked, and release_ordered makes them due one at a time for each key.

-- name: release_ordered
-- parameters: batch integer
-- index: endpoints_ordered, order_changes_pkey or order_changes_of_endpoint
select r.marks, r.released,
       (select true from endpoints e where e.ordering <> 'none' and e.removed_at is null order by e.id limit 1)
           is not null as is_used,
       (select true from order_changes c order by c.id limit 1) is not null as has_changes
from release_ordered($1) r;

-- name: add_order_change
-- parameters: tenant, endpoint
-- index: endpoints_page or endpoints_pkey
insert into order_changes (endpoint_id) select e.id from endpoints e where e.tenant = $1 and e.id = $2;

-- name: apply_order_change
-- parameters: endpoint or null, batch integer
-- index: order_changes_pkey, deliveries_to_pending, deliveries_pkey
select apply_order_change($1, $2);
