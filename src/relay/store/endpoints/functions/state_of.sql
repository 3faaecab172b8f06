-- Return an endpoint's state row.
--
-- The planner inlines this function. Unlike a plain join, it stops at the newest key and skips older row versions.
create or replace function state_of(p_endpoint uuid) returns setof endpoint_state language sql stable as $$
    select s.* from endpoint_state s where s.endpoint_id = p_endpoint order by s.claimed_second desc limit 1
$$;
