-- Return an endpoint's `past_blocks`, extended to `p_now`, or null if no pending delivery waited through any of them.
--
-- The periods are in order and do not overlap. Up to two are added: one for the limit that a claim last marked, and one
-- for the rate limit if the last claim emptied the bucket. A busy endpoint can have a new token at every claim, so its
-- rate limit may be unmarked. A period ends when its limit ended, if that is known, however late the next claim is.
--
-- Periods of one limit that are at most a second apart are joined. Those that ended by `p_first_due`, the earliest due
-- time of a pending delivery, are dropped. To keep the row small, only the latest period and the 23 longest are kept.
create or replace function blocks_until(e endpoints, s endpoint_state, p_first_due timestamptz, p_now timestamptz)
returns blocked_period[] language plpgsql stable as $$
declare
    blocks blocked_period[] := coalesce(s.past_blocks, '{}');
    added blocked_period[] := '{}';
    block blocked_period;
    latest blocked_period;
    ended timestamptz;
begin
    if s.found_closed_reason <> 'rate_limit' then
        -- Resuming an endpoint sets `held_until`, so it also gives the end of a pause.
        ended := case s.found_closed_reason when 'breaker' then s.cooldown_until
                                            when 'endpoint_concurrency' then null
                                            else s.held_until end;
        added := added || row(
            s.found_closed_reason,
            least(s.found_closed_at, case when s.found_closed_reason = 'breaker' then s.opened_at end),
            least(p_now, case when ended >= s.found_closed_at then ended end)
        )::blocked_period;
    end if;
    if s.tokens + 1e-9 < 1 then
        ended := refilled_at(e, s);
        if s.found_closed_reason = 'rate_limit' then
            -- The rate may have been raised during the wait.
            ended := greatest(ended, e.updated_at);
        end if;
        added := added || row('rate_limit', least(s.tokens_at, s.found_closed_at), least(p_now, ended))::blocked_period;
    end if;

    foreach block in array added loop
        latest := blocks[cardinality(blocks)];
        block.since := greatest(block.since, latest.until);
        continue when block.since >= block.until;
        if block.reason = latest.reason and block.since <= latest.until + interval '1 second' then
            block.since := latest.since;
            blocks[cardinality(blocks)] := block;
        else
            blocks := blocks || block;
        end if;
    end loop;

    return (
        select array_agg(row(k.reason, k.since, k.until)::blocked_period order by k.until)
        from (
            select b.reason, b.since, b.until from unnest(blocks) with ordinality as b (reason, since, until, ordinal)
            where b.until > p_first_due
            order by b.ordinal = cardinality(blocks) desc, b.until - b.since desc limit 24
        ) k
    );
end $$;
