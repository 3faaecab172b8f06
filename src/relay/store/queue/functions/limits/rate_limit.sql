-- Return the tokens in an endpoint's rate limit bucket at `p_now`.
--
-- The bucket refills at `rate_per_second` up to `burst`. It counts as full if it has never been used, or if its
-- timestamp is more than a minute in the future, which means that the clock was set back.
create or replace function available_tokens(e endpoints, s endpoint_state, p_now timestamptz) returns double precision
language sql stable as $$
    select case when s.tokens_at > p_now + interval '1 minute' then e.burst else least(
        e.burst,
        coalesce(s.tokens, e.burst)
            + e.rate_per_second * greatest(date_part('epoch', p_now - s.tokens_at), 0)
    ) end
$$;

-- Return the timestamp to store with a rate limit bucket that is updated at `p_now`.
--
-- Concurrent transactions can write out of order, so the timestamp normally never decreases. If the old one is more
-- than a minute ahead, the clock was set back and `p_now` is used.
create or replace function next_tokens_at(p_previous timestamptz, p_now timestamptz) returns timestamptz
language sql stable as $$
    select case when p_previous > p_now + interval '1 minute' then p_now else greatest(p_previous, p_now) end
$$;

-- Return how many deliveries a number of tokens pays for. 1e-9 keeps a rounding error from hiding a whole token.
create or replace function whole_tokens(p_tokens double precision) returns integer language sql immutable as $$
    select floor(p_tokens + 1e-9)::integer
$$;
