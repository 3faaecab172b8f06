-- Return whether a script canceled a generation of a delivery, given its `script_runs`.
create or replace function is_canceled(p_runs jsonb, p_generation integer) returns boolean language sql stable as $$
    select p_runs is not null and (
        jsonb_path_query_array(p_runs, '$[*] ? (@.generation == $g).result', jsonb_build_object('g', p_generation))
            ->> -1 = 'canceled') is true
$$;

-- Return a delivery's state, as users see it. This is its only derivation. DeliveryState describes the values.
create or replace function delivery_state(d deliveries) returns text language sql stable as $$
    select case when d.status = 'void' then null
                when d.replaced_by is not null then 'replaced'
                when d.canceled_at is not null then 'canceled'
                when d.status = 'delivered' and is_canceled(d.script_runs, d.generation) then 'canceled'
                when d.status = 'delivered' then 'delivered'
                when d.discarded_at is not null then 'discarded'
                when d.status = 'dead' then 'dead'
                when d.status = 'pending' and d.scheduled_for > now() then 'scheduled'
                when d.last_error is not null and d.received_at is null then 'retrying'
                else 'pending' end
$$;

-- Return whether a delivery has the status `delivered` without having been acknowledged.
create or replace function ended_unsent(d deliveries) returns boolean language sql stable as $$
    select (delivery_state(d) in ('canceled', 'replaced')) is true
$$;
