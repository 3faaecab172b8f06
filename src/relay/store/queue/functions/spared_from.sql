-- Return the `claimed_at` from which an endpoint's deliveries are not overdue, although they were received before `p_cutoff`.
--
-- A consumer is still working toward a delivery if, since `p_cutoff`, it has acknowledged one that was claimed no later.
-- Manual acks and cancellations do not count. The search starts at the delivery that has waited longest. If that one is
-- spared, so are the others, because the consumer got them after it.
--
-- The ack that spares it is usually that of its predecessor in the consumer's queue. So the search goes back only 10,000
-- acks, which bounds its cost. It goes forward only past the acks that lie between overdue deliveries.
-- Idioms (docs/internals/sql.md): index match, index order, late bound.
create or replace function spared_from(p_endpoint uuid, p_cutoff timestamptz) returns timestamptz
language plpgsql stable as $$
declare
    first_claimed_at timestamptz := (select d.claimed_at from awaiting_ack(p_endpoint) d order by d.received_at limit 1);
    is_first_spared boolean := exists (
        select from (
            select a.acked_at from consumer_acks(p_endpoint) a
            where a.claimed_at <= first_claimed_at
            order by a.claimed_at desc, a.acked_at desc limit 10000
        ) earlier
        where earlier.acked_at >= p_cutoff);
begin
    if is_first_spared then
        return '-infinity';
    end if;
    return coalesce(
        (select a.claimed_at from consumer_acks(p_endpoint) a
         where a.claimed_at > first_claimed_at and a.acked_at >= p_cutoff
         order by a.claimed_at, a.acked_at limit 1),
        'infinity');
end $$;

-- Return an endpoint's deliveries that got a 2xx, and wait for an explicit ack. The planner inlines this function.
create or replace function awaiting_ack(p_endpoint uuid) returns table (id uuid, claimed_at timestamptz, received_at timestamptz)
language sql stable as $$
    select d.id, d.claimed_at, d.received_at from deliveries d
    where d.endpoint_id = p_endpoint and (d.status = 'in_flight' and d.received_at is not null) is true
$$;

-- Return the acks that an endpoint's consumer sent, or an admin in its name. The planner inlines this function.
create or replace function consumer_acks(p_endpoint uuid) returns table (claimed_at timestamptz, acked_at timestamptz)
language sql stable as $$
    select d.claimed_at, d.acked_at from deliveries d
    where d.endpoint_id = p_endpoint
      and case when d.status = 'delivered' then d.acks -> d.generation::text ->> 0 in ('consumer', 'api') end
$$;
