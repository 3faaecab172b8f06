-- An attempt's lease decides what record_attempts does with it:
--
--   group     the delivery                            moves delivery  stored as  breaker, holds  health
--   leased    still has the attempt's lease token     yes             on time    yes             yes
--   preacked  was acked or canceled during the send   if canceled     on time    yes             no
--   stale     has another lease token, or none        no              late       no              no
--
-- On a full disk, store_attempts omits most attempts, including the late ones.
-- A lease that has expired still counts until the reaper or another claim takes its token.
-- The attempts of a repeated call are stale too, because the first call ended their leases.
-- Idioms (docs/internals/sql.md): unmerged query.

-- Divide attempts into the three groups, each in the batch's order, and lock the leased and preacked deliveries.
create or replace function check_leases(
    p_attempts finished_attempt[],
    out leased finished_attempt[], out preacked finished_attempt[], out stale finished_attempt[]
) language plpgsql as $$
declare
    still_leased integer[];
begin
    still_leased := array_remove(array(
        select case when d.lease_token = a.lease_token then a.ordinal end from unnest(p_attempts) a
        join deliveries d on d.id = a.delivery_id and coalesce(d.lease_token, d.acked_token) = a.lease_token
        order by d.id for no key update of d), null);
    if cardinality(still_leased) = cardinality(p_attempts) then
        leased := p_attempts;
        preacked := '{}';
        stale := '{}';
        return;
    end if;

    -- This is a separate statement, so that it sees an ack that the lock waited for.
    select coalesce(array_agg(a order by a.ordinal) filter (where g.name = 'leased'), '{}'),
           coalesce(array_agg(a order by a.ordinal) filter (where g.name = 'preacked'), '{}'),
           coalesce(array_agg(a order by a.ordinal) filter (where g.name = 'stale'), '{}')
    into leased, preacked, stale
    from unnest(p_attempts) a
    cross join lateral (
        select case when a.ordinal = any (still_leased) then 'leased'
                    when (select d.acked_token from deliveries d where d.id = a.delivery_id) = a.lease_token then 'preacked'
                    else 'stale' end as name
        offset 0
    ) g;
end $$;

-- Finish the preacked and stale attempts after they are stored. Return the ordinals of the lost and the preacked ones.
--
-- A stale attempt has lost its lease, unless an earlier call recorded it. `closed_earlier` has the receipts that such a
-- call closed. Without keeps_history, that call may have stored no attempt, and the lease is then reported as lost.
create or replace function settle_unleased_attempts(
    p_leased finished_attempt[], p_preacked finished_attempt[], p_stale finished_attempt[],
    out lost integer[], out preacked integer[], out closed_earlier closed_receipt[]
) language plpgsql as $$
declare
    acked_earlier uuid[];
begin
    perform erase_late_attempts(array(
        select a.delivery_id from unnest(p_preacked || p_stale) a except select a.delivery_id from unnest(p_leased) a));
    preacked := array(select a.ordinal from unnest(p_preacked) a);

    select coalesce(array_agg(a.ordinal) filter (where not e.is_recorded), '{}'),
           array_agg(a.delivery_id) filter (where e.is_recorded and a.transition = 'ack')
    into lost, acked_earlier
    from unnest(p_stale) a
    cross join lateral (
        select exists (
            -- record_successes stores no lease token.
            select from all_attempts stored
            where stored.delivery_id = a.delivery_id and stored.at = attempt_started_at(a.claimed_at, a.wait_ms)
              and coalesce(stored.lease_token = a.lease_token, true) and not stored.late
              -- The reaper records the expiry of a pull consumer's lease with the same time and token as its ack.
              and stored.outcome_class = a.outcome_class and stored.error_class is not distinct from a.error_class
        ) as is_recorded
        offset 0
    ) e;

    -- The earlier call closed a receipt if one transaction wrote both the receipt and the delivery.
    closed_earlier := array(
        select (r.id, r.outcome)::closed_receipt
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_earlier) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null);
end $$;
