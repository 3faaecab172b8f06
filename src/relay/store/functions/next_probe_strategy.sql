-- Return the strategy for choose_probe and the endpoint's next `probe_search`.
--
-- `p_newest_at` is when the newest untried delivery became due. A burst is the events that have arrived since the last
-- lull. The strategies take turns, except for a shortcut to a likely success. At most two shortcuts follow each other,
-- so no pattern of arrivals can stop the turns.
create or replace function next_probe_strategy(
    s endpoint_state, p_newest_at timestamptz, out strategy text, out progress probe_search
) language plpgsql stable as $$
declare
    previous constant probe_search := s.probe_search;
    is_early constant boolean := s.cooldown_until > now();
    is_first constant boolean := coalesce(previous.probed_at, '-infinity') <= coalesce(s.recovered_at, '-infinity');
    since constant timestamptz := case when is_first then s.opened_at else previous.probed_at end;
    shortcuts constant integer := case when is_first then 0 else coalesce(previous.shortcuts, 0) end;
    lull_from constant timestamptz := now() - interval '3 seconds';
    is_arriving constant boolean := p_newest_at > now() - interval '2 seconds';
    starts_burst constant boolean := p_newest_at > since and (is_first or previous.in_burst is not true);
    ends_burst constant boolean := not is_arriving and p_newest_at > coalesce(previous.probed_newest_at, '-infinity');
begin
    progress := previous;
    progress.probed_at := now();
    progress.in_burst := p_newest_at > case when is_early then lull_from else least(since, lull_from) end;
    if starts_burst then
        -- The rest of the rush that opened the breaker is probably as bad as its start.
        progress.burst_cursor := case when is_first then end_of_rush(s.endpoint_id, since) else since end;
    end if;

    strategy := case
        when shortcuts >= 2 then null
        when is_early and starts_burst and is_arriving then 'burst'
        when is_first or starts_burst or is_early and ends_burst or s.probe_requests is not null then 'newest'
        -- The last shortcut tried the end of the burst, so try its start.
        when is_early and shortcuts = 1 and previous.probed_newest_at = previous.probed_at then 'burst'
    end;
    if strategy is not null then
        progress.shortcuts := shortcuts + 1;
    else
        progress.shortcuts := 0;
        progress.turn := coalesce(previous.turn, 0) % 4 + 1;
        strategy := (array['burst', 'outlier', 'head', 'newest'])[progress.turn];
    end if;
end $$;
