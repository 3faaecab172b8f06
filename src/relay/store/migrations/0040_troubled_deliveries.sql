-- Deliveries that took or take more than one attempt, or died of it, by when they were last tried: neither their ids nor
-- their due times say that. One that arrives at once is never written here, and no claim's condition implies this one.
select lock_alone(array['deliveries'::regclass]);
create index deliveries_troubled on deliveries (endpoint_id, claimed_at)
    where attempts > 1 or (attempts = 1 and status in ('pending', 'dead'));
