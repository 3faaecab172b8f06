-- Return an endpoint's irregular deliveries that may have been claimed in a period.
--
-- A regular delivery succeeded at its first attempt, soon after its event, so its id tells when it was attempted. All
-- others with an attempt are irregular. A repeated delivery records only its last claim, which can follow the period.
create or replace function irregular_deliveries(p_endpoint uuid, p_since timestamptz, p_until timestamptz)
returns table (id uuid) language sql stable as $$
    (select d.id from deliveries d
     where d.endpoint_id = p_endpoint and d.claimed_at >= p_since and d.status::text <> 'void'
       and (d.attempts > 1 or d.attempts = 1 and d.status in ('pending', 'dead'))
     order by d.claimed_at offset 0)
    union all
    (select d.id from deliveries d
     where d.endpoint_id = p_endpoint and d.claimed_at between p_since and p_until
       and case when d.status = 'delivered' and d.attempts = 1
                then d.last_error is not null or is_claimed_late(d.id, d.claimed_at) end
     order by d.claimed_at offset 0)
    union all
    (select d.id from deliveries_to(p_endpoint, 'in_flight') d where d.attempts = 1 order by d.endpoint_id, d.id offset 0)
$$;
