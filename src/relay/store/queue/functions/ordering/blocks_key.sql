-- Return whether a dead letter holds up the later deliveries of its key.
--
-- A delivery that was given up on purpose never does: it was discarded or erased, it exceeded `max_age_seconds`, or its
-- endpoint was removed or disabled with `skip`.
create or replace function blocks_key(p_on_dead_letter text, p_reason dead_reason, p_discarded_at timestamptz)
returns boolean language sql immutable as $$
    select p_on_dead_letter = 'block' and p_discarded_at is null
           and p_reason not in ('too_old', 'endpoint_disabled', 'endpoint_removed')
$$;
