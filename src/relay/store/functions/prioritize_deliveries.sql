-- Return the deliveries that go ahead of the queue in a claim of `p_count`, and the state that the claim must store.
--
-- A delivery that a user asked for goes first. Otherwise, choose_probe picks a probe. While the backlog has bad messages
-- (`newest_first_until`), every second delivery is the newest untried one, so neither end of the queue starves.
--
-- The function is strict, so an endpoint for which the claim passes null costs nothing.
create or replace function prioritize_deliveries(
    s endpoint_state, p_count integer, p_is_probe boolean,
    out first_ids uuid[], out next_requests uuid[], out next_search probe_search, out is_early_probe boolean
) language plpgsql stable strict as $$
declare
    requested uuid[] := array(
        select r.id from unnest(s.probe_requests) with ordinality as r (id, ordinal)
        where (select d.status = 'pending' and d.due_at <= now() from deliveries d where d.id = r.id)
        order by r.ordinal);
    probe record;
begin
    -- A request lasts until apply_endpoint_feedback sees its attempt, because the dispatcher may release the delivery
    -- unsent, with a delay of up to a second.
    select array_agg(r.id order by r.ordinal) into next_requests
    from unnest(s.probe_requests) with ordinality as r (id, ordinal)
    where (select d.lease_token is not null or d.status = 'pending' and d.due_at <= now() + interval '1 second'
           from deliveries d where d.id = r.id);
    next_search := s.probe_search;
    is_early_probe := p_is_probe and s.cooldown_until > now();
    first_ids := requested[:p_count];
    if requested = '{}' and p_is_probe then
        probe := choose_probe(s);
        first_ids := array_remove(array[probe.delivery], null);
        next_search := probe.progress;
    elsif requested = '{}' and s.newest_first_until > now() then
        -- `redrive_turn` counts claimed deliveries. The odd turns include the one that claim_order gives to a re-drive.
        first_ids := array(select n.id from newest_untried(
            s.endpoint_id, coalesce(s.looked_from, '-infinity'), (p_count + 1 - s.redrive_turn % 2) / 2) n);
    end if;
    if is_early_probe then
        next_search.probed_early_at := now();
    end if;
end $$;
