-- Choose the delivery for a circuit breaker's probe, and return it with the endpoint's next `probe_search`.
--
-- The best guess is the newest untried delivery. Bad messages that keep arriving would always be the newest, so it takes
-- turns with three other choices:
--
-- - `burst`: the next of the events that have arrived since the last lull.
-- - `outlier`: the one that is least like the failures.
-- - `head`: the head of the queue, so that nothing starves. `delivery` is then null.
--
-- The first probe of an outage or a burst, and an early probe after the end of a burst, do not wait for their turn.
create or replace function choose_probe(s endpoint_state, out delivery uuid, out progress probe_search)
language plpgsql stable as $$
declare
    is_early constant boolean := s.cooldown_until > now();
    is_first constant boolean := coalesce((s.probe_search).probed_at, '-infinity') <= coalesce(s.recovered_at, '-infinity');
    since constant timestamptz := case when is_first then s.opened_at else (s.probe_search).probed_at end;
    newest record;
    passed_over record;
    is_arriving boolean;
    starts_burst boolean;
    choice text;
begin
    progress := s.probe_search;
    select * into newest from newest_untried(s.endpoint_id, '-infinity', 1);
    is_arriving := newest.due_at > now() - interval '2 seconds';
    starts_burst := newest.due_at > since and (is_first or progress.in_burst is not true);
    progress.in_burst := newest.due_at > least(since, case when progress.in_burst then now() - interval '5 seconds' end);
    progress.probed_at := now();
    if starts_burst then
        progress.burst_cursor := since;
    end if;

    if is_early and starts_burst and is_arriving then
        choice := 'burst';
    elsif is_first or starts_burst or s.probe_requests is not null
          or is_early and not is_arriving and newest.due_at > coalesce(progress.probed_newest_at, '-infinity') then
        choice := 'newest';
    else
        progress.turn := coalesce(progress.turn, 0) % 4 + 1;
        choice := (array['burst', 'outlier', 'head', 'newest'])[progress.turn];
    end if;

    if choice = 'burst' then
        -- The events of a batch share a due time, so a batch takes one turn.
        select * into passed_over from next_in_burst(s.endpoint_id, progress.burst_cursor);
        if found then
            delivery := passed_over.id;
            progress.burst_cursor := passed_over.due_at;
            return;
        end if;
    elsif choice = 'outlier' then
        delivery := untried_outlier(s.endpoint_id, s.failed_delivery);
    end if;
    if delivery is null and choice <> 'head' then
        delivery := newest.id;
        progress.probed_newest_at := now();
    end if;
end $$;
