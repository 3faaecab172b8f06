-- End deliveries that will not be sent, and settle their receipts. Return the numbers of discarded deliveries,
-- discarded unrouted events and closed receipts.
--
-- Every cause discards the dead letters among `p_deliveries`, and the unrouted events among the receipts `p_events`.
-- See `end_cause` for what else it does. If `p_dead_before` is given, a dead letter that has failed again since then
-- stays. A receipt closes once nothing is outstanding. The caller has checked the tenant.
-- Idioms (docs/internals/sql.md): hidden filter.
create or replace function end_deliveries(
    p_deliveries uuid[], p_events uuid[], p_cause end_cause, p_dead_before timestamptz default null,
    out deliveries bigint, out events bigint, out closed bigint
) language plpgsql as $$
declare
    receipt_ids uuid[];
    in_flight uuid[];
    discarded_in uuid[];  -- A receipt's ID for each discard.
    unrouted uuid[];
begin
    receipt_ids := array(select d.receipt_id from deliveries d where d.id = any (p_deliveries) order by d.id for no key update);
    perform from receipts r where r.id = any (receipt_ids || p_events) order by r.id for no key update;

    closed := 0;
    if p_cause = 'canceled' then
        in_flight := array(select d.id from deliveries d where d.id = any (p_deliveries) and d.status::text = 'in_flight');
        perform hold_order_keys(in_flight);
        -- As after an explicit ack, `acked_token` lets the attempt in flight be recorded.
        update deliveries d set status = 'pending', acked_token = d.lease_token, lease_token = null, lease_until = null
        where d.id = any (in_flight);
        closed := coalesce(cardinality(cancel_deliveries(p_deliveries, null)), 0);
    end if;

    with discarded as (
        update deliveries d
        set discarded_at = now(), status = 'dead', dead_at = coalesce(d.dead_at, now()), lease_token = null, lease_until = null,
            dead_reason = case when p_cause = 'erased' then 'erased' else d.dead_reason end
        where d.id = any (p_deliveries)
          and case when d.discarded_at is not null then false
                   when d.status = 'dead' then p_dead_before is null or d.dead_at < p_dead_before
                   else p_cause = 'erased' and d.status in ('pending', 'in_flight') end
        returning d.receipt_id
    )
    select array(select x.receipt_id from discarded x) into discarded_in;
    unrouted := array(
        select r.id from receipts r
        where r.id = any (p_events) and (r.unrouted_at < coalesce(p_dead_before, 'infinity')) is true);
    deliveries := cardinality(discarded_in);
    events := cardinality(unrouted);
    discarded_in := discarded_in || unrouted;

    with settled as (
        update receipts r
        set discarded = r.discarded + g.discards, unrouted_at = null,
            (outcome, closed_at) = (
                select case when p_cause = 'expired' then 'expired' else o.outcome end,
                       coalesce(r.canceled_at, clock_timestamp())  -- undo_cancellations compares the two times.
                from closing_outcome(r.expected, r.acked, r.discarded + g.discards, r.redriven) as o (outcome)
                where o.outcome is not null)
        from (select x.id, count(*)::integer as discards from unnest(discarded_in) as x (id) group by x.id) g
        where r.id = any (discarded_in) and r.id = g.id
        returning r.outcome
    )
    select closed + count(s.outcome) into closed from settled s;
end $$;
