-- Return an endpoint's deliveries that have been due since `p_from` or later: fewest attempts first, then newest first.
create or replace function least_tried(p_endpoint uuid, p_from timestamptz, p_max_rank integer, p_count integer)
returns uuid[] language plpgsql stable as $$ begin
    return array(
        select q.id from generate_series(0, p_max_rank) as r (rank)
        cross join lateral (
            select d.id from deliveries d
            where d.endpoint_id = p_endpoint and tries_rank(d.status, d.attempts) = r.rank
              and d.due_at between coalesce(p_from, '-infinity') and now()
            order by d.due_at desc limit p_count
        ) q
        limit p_count);
end $$;
