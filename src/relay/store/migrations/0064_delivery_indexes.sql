-- Write fewer and smaller index entries per delivery.
select lock_alone(array['deliveries'::regclass]);

drop index deliveries_of_endpoint, deliveries_leased, deliveries_owed;

-- An endpoint's deliveries in each status. See functions/deliveries_to.sql. The condition on `endpoint_id` is always
-- true. It keeps lookups by id from scanning one of these indexes in full, if they were planned while it was small.
create index deliveries_to_pending on deliveries (endpoint_id, id) where status = 'pending' and endpoint_id is not null;
create index deliveries_to_delivered on deliveries (endpoint_id, id)
    where status = 'delivered' and endpoint_id is not null;
create index deliveries_to_dead on deliveries (endpoint_id, id) where status = 'dead' and endpoint_id is not null;

-- The reaper scans this index in full for expired leases.
create index deliveries_leased on deliveries (endpoint_id, id, lease_until) where status = 'in_flight';

-- Unfinished deliveries without a lease. Those with a lease are few, and deliveries_leased has them.
create index deliveries_owed on deliveries (tenant, id)
    where status in ('pending', 'in_flight', 'dead') and discarded_at is null and lease_token is null;
