-- Return how a delivered delivery was acknowledged, and by whom. The first is an AckedVia of relay.domain.delivery.acks.
--
-- `p_acks` is keyed by generation, so a re-drive need not clear it. Its key `any` marks a row that predates the column.
-- The recorder stores nothing there, because its acks come from a response, or from the holder of a pull lease.
create or replace function ack_of(p_acks jsonb, p_generation integer, p_endpoint uuid) returns text[]
language plpgsql stable as $$
declare
    stored jsonb := coalesce(p_acks -> p_generation::text, p_acks -> 'any');
begin
    if stored is not null then
        return array[stored ->> 0, stored ->> 1];
    end if;
    return (select array[case when is_pulled(e.transport) then 'consumer' else 'response' end, null]
            from endpoints e where e.id = p_endpoint);
end $$;
