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

-- Return the most tokens that a backlog waits for, so that one claim takes several deliveries.
--
-- The wait lasts at most half a second. A full bucket would waste tokens, so the batch leaves half of the bucket, and a
-- tenth of a second, for a late claim. That claim also needs spare concurrency slots to spend every token.
create or replace function token_batch(e endpoints) returns integer language sql immutable as $$
    select greatest(1, floor(least(
        e.rate_per_second / 2, e.burst / 2, e.burst - e.rate_per_second / 10, e.max_in_flight * 0.75::double precision, 64
    )))::integer
$$;

-- Return the tokens that an endpoint needs for its next claim. It is more than one only for a backlog's empty bucket.
create or replace function needed_tokens(e endpoints, s endpoint_state) returns integer language sql immutable as $$
    select case when s.awaited_tokens > 1 and s.tokens < 1 then least(s.awaited_tokens, token_batch(e)) else 1 end
$$;

-- Return when the bucket has the tokens for the next claim, or null if the last claim did not empty it.
create or replace function refilled_at(e endpoints, s endpoint_state) returns timestamptz language sql stable as $$
    select case when s.tokens + 1e-9 < 1
                then s.tokens_at + least((needed_tokens(e, s) - s.tokens) / e.rate_per_second, 1e9) * interval '1 second' end
$$;
