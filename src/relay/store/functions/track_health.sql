-- Record since when and why endpoints are failing. Call this after track_failures, which counts the same attempts.
--
-- Unlike a failure period, this record survives pausing, disabling and resuming, which do not repair a receiver. Only a
-- success or a new URL clears it.
create or replace function track_health(
    p_endpoints uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_endpoint uuid[],
    o_class text[], o_status_code smallint[], o_error_class text[]
) returns void language plpgsql as $$
declare
    latest record;
begin
    for latest in
        select distinct on (o.endpoint) o.endpoint,
               bool_or(o.class = 'success') over (partition by o.endpoint) as has_succeeded,
               case when o.class = 'success' then null
                    when o.status_code >= 300 then 'http_' || o.status_code
                    else coalesce(o.error_class, 'rejected') end as error
        from unnest(o_delivery, o_token, o_endpoint, o_class, o_status_code, o_error_class) with ordinality
            as o (delivery, token, endpoint, class, status_code, error_class, ordinal)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.class is not null
          and (o.class = 'success' or o.error_class is distinct from 'cut_short')
        order by o.endpoint, o.ordinal desc
    loop
        update endpoint_state s
        set last_error = latest.error,
            first_failed_at = least(s.failing_since, case when not latest.has_succeeded then s.first_failed_at end)
        where s.endpoint_id = latest.endpoint
          and (s.last_error is distinct from latest.error or latest.has_succeeded and latest.error is not null);
    end loop;
end $$;
