-- Return whether a delivery was claimed over 30 seconds from the time in its id. Clocks can differ in either direction.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, index match, index order, split scan.
create or replace function is_claimed_late(p_id uuid, p_claimed_at timestamptz) returns boolean
language sql immutable as $$
    select abs(date_part('epoch', p_claimed_at - timestamptz 'epoch') * 1000
               - ('x' || encode(uuid_send(p_id), 'hex'))::bit(48)::bigint) > 30000
$$;

-- Return whether a delivered delivery's only attempt may have failed, because an explicit ack completed the delivery.
--
-- Erasure clears `last_error`, so also look for an ack during the attempt, a dead letter, or a scheduled retry.
create or replace function may_have_failed(
    p_last_error text, p_acked_token uuid, p_dead_at timestamptz, p_due_at timestamptz, p_claimed_at timestamptz
) returns boolean language sql immutable as $$
    select p_last_error is not null or p_acked_token is not null or p_dead_at is not null
           or (p_due_at > p_claimed_at) is true
$$;

-- Return an endpoint's irregular deliveries that may have been claimed or attempted in a period. An id can repeat.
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
     where d.endpoint_id = p_endpoint and coalesce(d.success_at, d.claimed_at) between p_since and p_until
       and case when d.status = 'delivered' and d.attempts = 1
                then may_have_failed(d.last_error, d.acked_token, d.dead_at, d.due_at, d.claimed_at)
                     or is_claimed_late(d.id, coalesce(d.success_at, d.claimed_at)) end
     order by coalesce(d.success_at, d.claimed_at) offset 0)
    union all
    -- A claim that was released does not count as an attempt, so it can follow the only one.
    (select d.id from deliveries d
     where d.endpoint_id = p_endpoint and d.claimed_at > p_until
       and case when d.status = 'delivered' and d.attempts = 1 and d.success_at is null and d.acked_token is null
                then may_have_failed(d.last_error, d.acked_token, d.dead_at, d.due_at, d.claimed_at) end
     order by d.claimed_at offset 0)
    union all
    (select d.id from deliveries_to(p_endpoint, 'in_flight') d where d.attempts = 1 order by d.endpoint_id, d.id offset 0)
    union all
    -- An attempt can follow its claim by as much as the longest lease.
    (select a.delivery_id from delivery_attempts a
     where a.wait_ms > 60000 and a.at between p_since and p_until
       and (select d.endpoint_id from deliveries d where d.id = a.delivery_id) = p_endpoint
     order by a.at offset 0)
$$;
