-- Build and filter the rows of a batch.

-- Build an append_result from the fields that apply.
create or replace function event_result(
    p_ordinal integer, p_result text, p_number bigint default null, p_is_closed boolean default null,
    p_wait_ms bigint default null, p_original_receipt uuid default null, p_response_head bytea default null,
    p_response_tail bytea default null
) returns append_result language sql immutable as $$
    select (p_ordinal, p_result, p_number, p_is_closed, p_wait_ms, p_original_receipt, p_response_head,
            p_response_tail)::append_result
$$;

create or replace function ordinals_of(p_results append_result[]) returns integer[] language plpgsql immutable as $$
begin
    if cardinality(p_results) = 0 then  -- The usual case needs no query.
        return '{}';
    end if;
    return array(select r.ordinal from unnest(p_results) r);
end $$;

create or replace function events_except(p_events new_event[], p_ordinals integer[]) returns new_event[]
language plpgsql immutable as $$
begin
    return array(select e from unnest(p_events) e where e.ordinal <> all (p_ordinals));
end $$;

create or replace function deliveries_except(p_deliveries new_delivery[], p_ordinals integer[]) returns new_delivery[]
language plpgsql immutable as $$
begin
    return array(select d from unnest(p_deliveries) d where d.ordinal <> all (p_ordinals));
end $$;
