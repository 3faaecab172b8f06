-- Return since when an endpoint's deliveries wait for their turn, and whether their number grows. Return null if none has
-- waited for a minute. Only a backlog of `p_min_age` can count as growing.
--
-- It grows if the deliveries that arrived within `p_window` and still wait outnumber that window's attempts, or if there
-- were no attempts. For a busy endpoint, only a part of the window is counted.
create or replace function endpoint_backlog(p_endpoint uuid, p_min_age interval, p_window interval) returns jsonb
language plpgsql stable as $$
declare
    max_counted constant integer := 20000;
    since timestamptz;
    departed bigint;
    arrived bigint;
begin
    since := least(
        (select min(d.due_at) from deliveries d where d.status = 'pending' and d.endpoint_id = p_endpoint),
        (select min(to_timestamp(('x' || left(replace(o.id::text, '-', ''), 12))::bit(48)::bigint / 1000.0))
         from (select o0.* from deliveries_to(p_endpoint, 'pending') o0 order by o0.endpoint_id, o0.id limit 100) o
         where o.due_at = parked_at() and o.is_replayed is not true and o.attempts = 0));
    if since is null or since > now() - interval '1 minute' then
        return null;
    elsif since > now() - p_min_age then
        return jsonb_build_object('since', since, 'is_growing', false);
    end if;
    select coalesce(sum(r.attempts), 0) into departed from recent_attempts_of(p_endpoint, now() - p_window) r;
    select count(*) into arrived from (
        select from deliveries_to(p_endpoint, 'pending') d
        where d.id >= first_id_at(now() - p_window * least(1, max_counted::float / greatest(departed, 1)))
        order by d.endpoint_id, d.id limit least(departed, max_counted) + 1
    ) a;
    return jsonb_build_object('since', since, 'is_growing', departed = 0 or arrived > least(departed, max_counted));
end $$;
