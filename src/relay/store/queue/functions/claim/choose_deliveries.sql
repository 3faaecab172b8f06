-- Return the deliveries that go ahead of the queue in a claim of `p_count`, and the endpoint's next `probe_requests`.
--
-- Those that a user asked for go first. Next come the least tried, and only untried ones pass an open circuit breaker:
-- see allows_first_attempts. Every tenth request goes to the oldest instead, so that none starves.
--
-- Only a probe that a user asked for `is_free`. The function is strict, so a healthy endpoint costs nothing.
create or replace function choose_deliveries(
    s endpoint_state, p_count integer, p_is_open boolean, p_is_probe boolean,
    out first_ids uuid[], out next_requests uuid[], out is_free boolean
) language plpgsql stable strict as $$
declare
    scan_from constant timestamptz := coalesce(s.looked_from, '-infinity');
    newest constant integer := p_count - (s.redrive_turn + p_count) / 10;
    e endpoints;
begin
    if p_is_open then
        select * into e from endpoints e0 where e0.id = s.endpoint_id;
    end if;
    is_free := p_is_probe and s.probe_requests is not null;
    next_requests := s.probe_requests;
    if s.probe_requests is not null and (p_is_probe or not p_is_open) then
        -- A request lasts until apply_endpoint_feedback sees its attempt, because the dispatcher may release the
        -- delivery unsent, with a delay of up to a second.
        select array_agg(d.id order by r.ordinal),
               (array_agg(d.id order by r.ordinal) filter (where d.lease_token is null and d.due_at <= now()))[:p_count]
        into next_requests, first_ids
        from unnest(s.probe_requests) with ordinality as r (id, ordinal)
        cross join lateral (select d0.id, d0.status, d0.due_at, d0.lease_token from deliveries d0 where d0.id = r.id offset 0) d
        where d.lease_token is not null or d.status = 'pending' and d.due_at <= now() + interval '1 second';
    end if;
    first_ids := coalesce(first_ids, case
        when not p_is_open then least_tried(
            s.endpoint_id, scan_from, 3, case when fails_messages(s) or s.newest_first_until > now() then newest else 0 end)
        when not p_is_probe and e.breaker_holds = 'all' and s.probes_new_events is not true
            then untried_vendor_events(e, scan_from, p_count)
        else array(select unnest(least_tried(s.endpoint_id, scan_from, 0, newest))
                   union
                   (select d.id from deliveries d
                    where d.endpoint_id = s.endpoint_id and tries_rank(d.status, d.attempts) = 0
                      and d.due_at between scan_from and now()
                    order by d.due_at limit p_count - newest)) end);
    if p_is_probe and first_ids = '{}' then
        first_ids := array(
            select q.id from (
                select d.id, d.attempts, d.claimed_at from deliveries d
                where d.status = 'pending' and d.endpoint_id = s.endpoint_id and d.due_at between scan_from and now()
                order by d.due_at limit 1000
            ) q
            order by least(q.attempts, 3), q.claimed_at limit 1);
    end if;
end $$;
