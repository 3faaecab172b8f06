-- Adapt priority_deliveries to the claims of 0.3.0 and 0.4.0. Remove this when support for upgrades from 0.4.0 ends.
create or replace function choose_deliveries(
    s endpoint_state, p_count integer, p_is_open boolean, p_is_probe boolean,
    out first_ids uuid[], out next_requests uuid[], out is_free boolean
) language plpgsql stable strict as $$ begin
    select p.ids, p.probe_requests, p.is_free_probe into first_ids, next_requests, is_free
    from priority_deliveries(
        s, p_count, case when p_is_probe then 'probe' when p_is_open then 'first_attempts' else 'all' end) p;
end $$;
