-- Return when an endpoint with explicit acks last sent one, and since when its acks are missing.
--
-- They are missing once a delivery has passed its ack deadline twice since that last ack. The first resend repairs a
-- single lost ack. Each list is cut off at 100 deliveries, which bounds the cost.
-- Idioms (docs/internals/sql.md): range match, index order.
create or replace function endpoint_acks(p_endpoint uuid) returns jsonb language plpgsql stable as $$
declare
    waiting uuid[] := array(
        (select leased.id from deliveries_to(p_endpoint, 'in_flight') leased
         order by leased.endpoint_id, leased.id limit 100)
        union all
        select queued.id from oldest_backlog(p_endpoint, 100) queued);
    last_ack_at timestamptz;
    missing_since timestamptz;
begin
    select max(latest.acked_at) into last_ack_at
    from unnest(array[
        -- The latest acks are for the newest events, or for resends just before those that still wait.
        'ffffffff-ffff-ffff-ffff-ffffffffffff',
        (select w.id from unnest(waiting) as w (id) order by w.id limit 1)
    ]) as bound (id)
    cross join lateral (
        select d.acked_at, d.acks, d.generation, d.canceled_at from deliveries d
        where d.endpoint_id = any (array[p_endpoint]) and d.status = 'delivered' and d.id < bound.id
        order by d.endpoint_id desc, d.id desc limit 100
    ) latest
    where latest.canceled_at is null
      and (ack_of(latest.acks, latest.generation, p_endpoint))[1] not in ('manual', 'response');

    select min(misses.first_at) into missing_since
    from unnest(waiting) as w (id)
    cross join lateral (
        select max(g.acked_at) as at from past_generations g where g.delivery_id = w.id
    ) own_ack
    cross join lateral (
        select min(g.redriven_at) as first_at, count(*) as deadlines from past_generations g
        where g.delivery_id = w.id
          and not g.on_demand
          and g.redriven_at > greatest(last_ack_at, own_ack.at, '-infinity')
    ) misses
    where misses.deadlines >= 2;

    return jsonb_build_object('last_at', last_ack_at, 'missing_since', missing_since);
end $$;
