-- Return how a generation of a delivery was acknowledged, and by whom. Call it only for one that was.
--
-- The result's first element is an AckedVia of relay.domain.delivery.acks. `p_acks` is keyed by generation, so a
-- re-drive need not clear it. Its key `any` marks a row that is older than the column. A response stores nothing there,
-- so that plain deliveries pay nothing for the record.
create or replace function ack_of(p_acks jsonb, p_generation integer, p_endpoint uuid) returns text[]
language plpgsql stable as $$
declare
    stored jsonb := coalesce(p_acks -> p_generation::text, p_acks -> 'any');
begin
    if stored is not null then
        return array[stored ->> 0, stored ->> 1];
    end if;
    -- A pull endpoint has no responses. The lease's holder sent its ack to a gateway that stored no actor.
    if (select is_pulled(e.transport) from endpoints e where e.id = p_endpoint) then
        return array['consumer', null];
    end if;
    return array['response', null];
end $$;

-- Return `p_acks` with the record of a generation's ack. The planner inlines this function.
create or replace function with_ack(p_acks jsonb, p_generation integer, p_via text, p_actor text) returns jsonb
language sql stable as $$
    select coalesce(p_acks, '{}') || jsonb_build_object(p_generation, array[p_via, p_actor])
$$;
