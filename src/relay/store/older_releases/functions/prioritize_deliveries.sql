-- Adapt choose_deliveries to the claim of version 0.3.0, its only caller. Remove this when support for 0.3.0 ends.
create or replace function prioritize_deliveries(
    s endpoint_state, p_count integer, p_is_probe boolean,
    out first_ids uuid[], out next_requests uuid[], out next_search probe_search, out is_early_probe boolean
) language plpgsql stable strict as $$ begin
    select c.first_ids, c.next_requests into first_ids, next_requests
    from choose_deliveries(s, p_count, p_is_probe, p_is_probe) c;
    next_search := s.probe_search;
    is_early_probe := p_is_probe and s.cooldown_until > now();
    if is_early_probe then
        next_search.probed_early_at := now();
    end if;
end $$;
