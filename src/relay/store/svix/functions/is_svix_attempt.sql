-- Return whether a delivery's generation has an attempt before the given time.
create or replace function has_earlier_attempt(p_delivery uuid, p_at timestamptz, p_generation integer) returns boolean
language sql stable as $$
    select exists (select from all_attempts a
                   where a.delivery_id = p_delivery and a.at < p_at and a.generation = p_generation
                     and a.outcome_class <> 'deferred')
$$;

-- Return whether the Svix API lists and counts a row of all_attempts.
--
-- A permanent failure with neither a status nor an error was never sent, as after the attempt limit was lowered. It
-- appears only if it is its generation's first attempt, so that a broken script still shows as a failure.
create or replace function is_svix_attempt(
    p_delivery uuid, p_at timestamptz, p_generation integer, p_outcome outcome_class, p_status smallint, p_error text
) returns boolean language sql stable as $$
    select case when p_outcome = 'permanent' and p_status is null and p_error is null
                then not has_earlier_attempt(p_delivery, p_at, p_generation)
                else p_outcome <> 'deferred' end
$$;
