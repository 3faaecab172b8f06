-- Record that healthy endpoints have responded. If an endpoint's state is locked, its next response does that instead.
create or replace function refresh_last_response(p_endpoints uuid[]) returns void language plpgsql as $$ begin
    update endpoint_state s set answered_at = now()
    where s.ctid = any (array(
        select q.ctid from endpoint_state q
        where q.endpoint_id = any (p_endpoints) and q.failing_since is null for no key update skip locked));
end $$;
