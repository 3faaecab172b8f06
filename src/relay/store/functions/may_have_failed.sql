-- Return whether a delivered delivery's only attempt may have failed, because an explicit ack completed the delivery.
--
-- Erasure clears `last_error`, so also look for an ack during the attempt, a dead letter, or a scheduled retry.
create or replace function may_have_failed(
    p_last_error text, p_acked_token uuid, p_dead_at timestamptz, p_due_at timestamptz, p_claimed_at timestamptz
) returns boolean language sql immutable as $$
    select p_last_error is not null or p_acked_token is not null or p_dead_at is not null
           or (p_due_at > p_claimed_at) is true
$$;
