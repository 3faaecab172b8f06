-- Return whether a delivery's generation has an attempt before the given time.
create or replace function has_earlier_attempt(p_delivery uuid, p_at timestamptz, p_generation integer) returns boolean
language sql stable as $$
    select exists (select from all_attempts a
                   where a.delivery_id = p_delivery and a.at < p_at and a.generation = p_generation
                     and a.outcome_class <> 'deferred')
$$;
