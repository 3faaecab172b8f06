-- Call expire_deliveries_after from the first endpoint. Dispatchers of 0.3.0 and earlier use this function.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function expire_deliveries(p_batch integer)
returns table (consumer text, is_customer boolean, reason text, deliveries integer) language sql as $$
    select x.consumer, x.is_customer, x.reason, x.deliveries
    from expire_deliveries_after(p_batch, '00000000-0000-0000-0000-000000000000') x
$$;
