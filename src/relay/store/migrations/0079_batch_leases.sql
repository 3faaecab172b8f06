-- Record whether a pull consumer received a delivery together with others. It did if `batch_token` equals `lease_token`.
-- A flag would be wrong after an older gateway leases the delivery again.
select lock_alone(array['deliveries'::regclass]);

alter table deliveries add column batch_token uuid;
