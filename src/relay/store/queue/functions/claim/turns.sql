-- Every tenth delivery of an endpoint is reserved for those that others overtake, so that none starves. They are a bulk
-- re-drive, or a failing endpoint's oldest deliveries.
--
-- An endpoint's turn counts its claimed deliveries, including probes, modulo ten. It is stored in `redrive_turn`.

-- Return how many of an endpoint's next `p_count` deliveries are reserved.
create or replace function reserved_turns(p_turn integer, p_count integer) returns integer language sql immutable as $$
    select (p_turn + p_count) / 10
$$;

-- Return an endpoint's turn after a claim of `p_count` deliveries.
create or replace function next_turn(p_turn integer, p_count integer) returns integer language sql immutable as $$
    select (p_turn + p_count) % 10
$$;
