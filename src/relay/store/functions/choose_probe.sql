-- Choose the delivery for a circuit breaker's probe, and return it with the endpoint's next `probe_search`.
--
-- The best guess is the newest untried delivery, but bad messages that keep arriving would always be the newest.
-- next_probe_strategy therefore picks one of these. A strategy that finds nothing falls back to the one below it.
--
-- - `outlier`: an untried delivery that is unlike the failures.
-- - `burst`: the next of the events that have arrived since the last lull.
-- - `newest`: the newest untried delivery.
-- - `head`: the head of the queue, so that nothing starves. `delivery` is then null.
create or replace function choose_probe(s endpoint_state, out delivery uuid, out progress probe_search)
language plpgsql stable as $$
declare
    newest record;
    chosen record;
    next_due_at timestamptz;
begin
    select * into newest from newest_untried(s.endpoint_id, '-infinity', 1);
    chosen := next_probe_strategy(s, newest.due_at);
    progress := chosen.progress;
    if chosen.strategy = 'outlier' then
        delivery := untried_outlier(s.endpoint_id, s.failed_delivery);
    end if;
    if delivery is null and chosen.strategy in ('outlier', 'burst') then
        -- The events of a batch share a due time, so a batch takes one turn.
        select n.id, n.due_at into delivery, next_due_at from next_in_burst(s.endpoint_id, progress.burst_cursor) n;
        progress.burst_cursor := coalesce(next_due_at, progress.burst_cursor);
    end if;
    if delivery is null and chosen.strategy <> 'head' then
        delivery := newest.id;
        progress.probed_newest_at := now();
    end if;
end $$;
