-- Return whether a script canceled a generation of a delivery, given its `script_runs`.
create or replace function is_canceled(p_runs jsonb, p_generation integer) returns boolean language sql stable as $$
    select p_runs is not null and (
        jsonb_path_query_array(p_runs, '$[*] ? (@.generation == $g).result', jsonb_build_object('g', p_generation))
            ->> -1 = 'canceled') is true
$$;

-- Return whether a delivery has the status `delivered` without having been acknowledged, because a user, a newer event
-- or a script canceled it. DeliveryView.canceled_by has the same rule.
create or replace function ended_unsent(d deliveries) returns boolean language sql stable as $$
    select d.canceled_at is not null or d.acked_at is not null and is_canceled(d.script_runs, d.generation)
$$;
