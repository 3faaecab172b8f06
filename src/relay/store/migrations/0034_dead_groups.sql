-- Dead letters by endpoint and reason: how many of each there are, and since when, out of an index alone.
select lock_alone(array['deliveries'::regclass]);
create index deliveries_dead_group on deliveries (tenant, endpoint_id, dead_reason, dead_at)
    where status = 'dead' and discarded_at is null;
