-- Return whether a script canceled a generation of a delivery, given its `script_runs`.
create or replace function is_canceled(p_runs jsonb, p_generation integer) returns boolean language sql stable as $$
    select p_runs is not null and (
        jsonb_path_query_array(p_runs, '$[*] ? (@.generation == $g).result', jsonb_build_object('g', p_generation))
            ->> -1 = 'canceled') is true
$$;
