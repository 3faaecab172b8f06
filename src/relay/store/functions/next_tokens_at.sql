-- Return the timestamp to store with a rate limit bucket that is updated at `p_now`.
--
-- Concurrent transactions can write out of order, so the timestamp normally never decreases. If the old one is more
-- than a minute ahead, the clock was set back and `p_now` is used.
create or replace function next_tokens_at(p_previous timestamptz, p_now timestamptz) returns timestamptz
language sql stable as $$
    select case when p_previous > p_now + interval '1 minute' then p_now else greatest(p_previous, p_now) end
$$;
